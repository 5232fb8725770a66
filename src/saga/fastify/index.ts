/** The Fastify plugin that maps an `Idempotency-Key` to one saga. */
import type { FastifyInstance, FastifyRequest } from 'fastify';
import fastifyPlugin from 'fastify-plugin';
import type { AnySaga, BoundWorkflow } from '../client/bound-saga.ts';
import { defaultError } from '../client/start/problems.ts';
import type { StartProblem } from '../client/start/problems.ts';
import { startAndRespond, isRepeated, keyedRequestOf } from '../client/start/respond.ts';
import type { AnswerOptions } from '../client/start/respond.ts';
import { createWaiting } from '../client/start/waiting.ts';
import { idempotencyKeyOf } from '../common/index.ts';
import type { OutcomeFeed } from '../postgres/outcome-feed.ts';
import type { KeyedRequest } from '../postgres/records.ts';
import { feedsOf, keepWorkflows } from './upkeep.ts';

export type { StartProblem };

export interface IdempotentStartOptions {
  /** Returns the tenant, within which keys are unique. Take it from the credentials, never from the body. */
  readonly tenantOf: (request: FastifyRequest) => string;
  /** The plain workflows that routes start. The plugin resumes them after a crash and purges their records. */
  readonly workflows?: readonly BoundWorkflow[];
  /** Tells waiting requests of stored responses. By default the plugin opens its own connection for that. */
  readonly outcomes?: OutcomeFeed;
  /** How long a request without `Prefer` waits for the outcome before it gets 202. Default 10. */
  readonly waitSeconds?: number;
  /** When this signal aborts, all waiting requests get 202. */
  readonly draining?: AbortSignal;
  /** Makes the error that the route throws. The default has a `statusCode` and `headers`. */
  readonly toError?: (problem: StartProblem) => Error;
  readonly onReplay?: () => void;
}

export interface StartOnceOptions<Input> extends AnswerOptions<Input> {
  /** Replaces the result of `tenantOf`, for a caller who acts for a tenant. */
  readonly tenant?: string;
  /** The scope within which keys are unique. Default: the method and the route, such as `POST:/trips`. */
  readonly scope?: string;
}

type Owner = Pick<StartOnceOptions<unknown>, 'tenant' | 'scope'>;

declare module 'fastify' {
  interface FastifyRequest {
    /**
     * Whether this same request was accepted before, or its key has expired. A rule that has tightened since should let
     * it through.
     *
     * @param owner the `tenant` and `scope` that the route passes to `startOnce`.
     */
    isRepeat<Input>(saga: AnySaga<Input>, owner?: Owner): Promise<boolean>;
  }
  interface FastifyReply {
    /**
     * Starts the saga of the request's key at most once. Sends its stored response, or 202 while it runs.
     *
     * @param inputOf builds the saga's input for a new id.
     */
    startOnce<Input>(
      saga: AnySaga<Input> | BoundWorkflow<Input>,
      inputOf: (id: string) => NoInfer<Input>,
      options?: StartOnceOptions<NoInfer<Input>>,
    ): Promise<FastifyReply>;
  }
}

/**
 * Adds `reply.startOnce`, which maps the request's `Idempotency-Key` to one saga or workflow.
 *
 * @example
 * await app.register(idempotentStart, { tenantOf: (request) => request.user.id });
 * app.post('/trips', (request, reply) => reply.startOnce(trips, (id) => ({ id, ...request.body })));
 */
export const idempotentStart = fastifyPlugin(
  (app: FastifyInstance, options: IdempotentStartOptions, done: (error?: Error) => void): void => {
    const { tenantOf, waitSeconds, toError = defaultError, workflows = [] } = options;
    if (typeof tenantOf !== 'function') {
      done(
        new TypeError('idempotentStart needs the option `tenantOf`, a function of the request.'),
      );
      return;
    }
    const untilStored = createWaiting(options.draining);
    const feedOf = feedsOf(app);
    if (workflows.length > 0) keepWorkflows(app, workflows);

    app.decorateRequest('isRepeat', async function (saga, owner = {}) {
      return isRepeated(saga, keyedRequest(this, saga, owner));
    });
    app.decorateReply('startOnce', async function (saga, inputOf, given = {}) {
      if ('awaitResult' in saga && !workflows.includes(saga)) {
        throw new TypeError(
          `Add ${saga.definition.workflow} to idempotentStart's option \`workflows\`.`,
        );
      }
      const request = keyedRequest(this.request, saga, given);
      const disconnected = new AbortController();
      const onClose = (): void => disconnected.abort();
      if (this.raw.destroyed) onClose();
      this.raw.once('close', onClose);
      const answer = await startAndRespond(saga, request, inputOf, given, {
        prefer: this.request.headers['prefer'],
        waitSeconds,
        signal: disconnected.signal,
        feed: () => options.outcomes ?? feedOf(saga.options.store.pool),
        untilStored,
        onResultError: (err) => this.log.warn({ err }, 'could not store a workflow result'),
      }).finally(() => this.raw.off('close', onClose));
      if ('problem' in answer) throw toError(answer.problem);
      if (answer.isReplay) options.onReplay?.();
      return this.code(answer.status).headers(answer.headers).send(answer.body);
    });
    done();

    function keyedRequest(
      request: FastifyRequest,
      saga: { readonly options: { readonly workflowIdPrefix: string } },
      given: Owner,
    ): KeyedRequest {
      const { method, body } = request;
      const route = request.routeOptions.url ?? request.url;
      const key = idempotencyKeyOf(request.raw.rawHeaders, (type) => toError({ type }));
      const tenant: unknown = given.tenant ?? tenantOf(request);
      if (typeof tenant !== 'string' || tenant === '') {
        throw new TypeError(
          `tenantOf must return a string that is not empty, not ${JSON.stringify(tenant)}.`,
        );
      }
      const query = { ...(request.query as object), ...(request.params as object) };
      const owner = { tenant, scope: given.scope, key };
      return keyedRequestOf(saga.options.workflowIdPrefix, owner, { method, route, query, body });
    }
  },
  { name: 'idempotent-start', fastify: '5.x' },
);
