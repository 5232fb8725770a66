/** The Fastify plugin that maps an `Idempotency-Key` to one saga. */
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import fastifyPlugin from 'fastify-plugin';
import { digestOf, fingerprint, workflowIdFor } from '../client/index.js';
import type { BoundSaga, BoundWorkflow, RowOptions } from '../client/index.js';
import { idempotencyKeyOf } from '../common/index.js';
import type { KeyedRequest, OutcomeFeed, SagaRow, StoredResponse } from '../postgres/index.js';
import { readPreference } from './prefer.js';
import { defaultError } from './problems.js';
import type { StartProblem } from './problems.js';
import { feedsOf, keepWorkflows } from './upkeep.js';
import { createWaiting } from './waiting.js';

export type { StartProblem };

export interface IdempotentStartOptions {
  /** Keys are unique per tenant. Take it from the credentials, never from the body. */
  readonly tenantOf: (request: FastifyRequest) => string;
  /** The plain workflows that routes start. The plugin resumes them after a crash and purges their records. */
  readonly workflows?: readonly BoundWorkflow[];
  /** Tells waiting requests of stored responses. By default the plugin opens its own connection for that. */
  readonly outcomes?: OutcomeFeed;
  /** How long a request without `Prefer` waits for the outcome before it gets 202. Default 10. */
  readonly waitSeconds?: number;
  /** When it aborts, all waiting requests get 202. */
  readonly draining?: AbortSignal;
  /** Makes the error that the route throws. The default has a `statusCode` and `headers`. */
  readonly toError?: (problem: StartProblem) => Error;
  readonly onReplay?: () => void;
}

export interface StartOnceOptions<Input> extends RowOptions {
  /** In place of `tenantOf`, for a caller who acts for a tenant. */
  readonly tenant?: string;
  /** Keys are unique within it. Default: the method and the route, such as `POST:/trips`. */
  readonly scope?: string;
  /**
   * A request gets its 202 as soon as a step waits for an outside event. This adds fields to that 202, such as what
   * the customer must do. They are not stored. Return undefined if the event has happened, to keep waiting.
   */
  whileWaiting?(saga: SagaRow<Input>): Promise<object | undefined>;
}

declare module 'fastify' {
  interface FastifyRequest {
    /** Whether the key has a record of this same request. A rule that has tightened since should let it through. */
    isRepeat<Input>(saga: BoundSaga<Input>): Promise<boolean>;
  }
  interface FastifyReply {
    /**
     * Starts the saga of the request's key at most once. Sends its stored response, or 202 while it runs.
     *
     * @param inputOf builds the saga's input for a new id.
     */
    startOnce<Input>(
      saga: BoundSaga<Input> | BoundWorkflow<Input>,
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
    const { tenantOf, waitSeconds = 10, toError = defaultError, workflows = [] } = options;
    if (typeof tenantOf !== 'function') {
      done(
        new TypeError('idempotentStart needs the option `tenantOf`, a function of the request.'),
      );
      return;
    }
    const untilStored = createWaiting(options.draining);
    const feedOf = feedsOf(app);
    if (workflows.length > 0) keepWorkflows(app, workflows);

    app.decorateRequest('isRepeat', async function ({ options: { store, workflowIdPrefix } }) {
      const record = await store.records.find(keyedRequest(this, workflowIdPrefix));
      return record !== undefined && record.kind !== 'other-body';
    });
    app.decorateReply('startOnce', async function (saga, inputOf, given = {}) {
      const workflow = 'awaitResult' in saga ? saga : undefined;
      if (workflow !== undefined && !workflows.includes(workflow)) {
        throw new TypeError(
          `Add ${saga.definition.workflow} to idempotentStart's option \`workflows\`.`,
        );
      }
      const { records, pool } = saga.options.store;
      const feed = options.outcomes ?? feedOf(pool);
      const request = keyedRequest(this.request, saga.options.workflowIdPrefix, given);
      const result = await saga.start(request, inputOf, given);
      if (result.kind === 'other-body') throw toError({ type: 'idempotency-key-reused' });
      if (result.kind === 'other-deployment') throw toError({ type: 'idempotency-key-taken' });
      if (result.kind === 'completed') return send(this, result.response, true);

      const { resourceId: id } = result;
      const pending = () =>
        saga.options.pending({ id, workflowId: request.workflowId, input: inputOf(id) });
      if (result.kind === 'engine-unavailable') {
        const where = result.isTentative
          ? { headers: { 'retry-after': '1' } }
          : { id, headers: pending().headers };
        throw toError({ type: result.kind, ...where, cause: result.cause });
      }
      const preference = readPreference([this.request.headers['prefer'] ?? []].flat().join(', '));
      if (preference !== undefined) void this.header('preference-applied', preference.applied);
      else if (result.kind !== 'started') {
        throw toError({ type: 'request-in-progress', headers: pending().headers });
      }
      const runId = result.kind === 'started' ? result.runId : undefined;
      const seconds = preference?.waitSeconds ?? waitSeconds;
      const waiting = new AbortController();
      // If this fails, the next request or the reconciler stores the result.
      workflow?.awaitResult(request, id, waiting.signal).catch((err: unknown) => {
        if (!waiting.signal.aborted) this.log.warn({ err }, 'could not store a workflow result');
      });
      const wait = watchForWait(saga, { ...request, id }, given);
      // A repeated request has missed the notice that the wait has begun.
      const isWaiting = runId === undefined && (await wait.shouldEnd());
      const sources = { feed, records, shouldEnd: wait.shouldEnd };
      const stored = await untilStored(sources, request, runId, isWaiting ? 0 : seconds, this.raw);
      if (workflow !== undefined) waiting.abort();
      if (stored !== undefined) return send(this, stored, runId === undefined);
      const { headers, body } = pending();
      return this.code(202)
        .headers(headers)
        .send({ ...body, ...wait.fields() });
    });
    done();

    function keyedRequest(
      request: FastifyRequest,
      prefix: string,
      given: Pick<StartOnceOptions<unknown>, 'tenant' | 'scope'> = {},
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
      const owner = { tenant, scope: given.scope ?? `${method}:${route}`, key };
      const query = { ...(request.query as object), ...(request.params as object) };
      return {
        ...owner,
        keyDigest: digestOf(key),
        requestHash: fingerprint({ method, route, query, body }),
        workflowId: workflowIdFor(prefix, owner),
      };
    }

    /** @param isReplay whether another request started the workflow. */
    function send(reply: FastifyReply, response: StoredResponse, isReplay: boolean): FastifyReply {
      if (isReplay) {
        options.onReplay?.();
        void reply.header('idempotent-replayed', 'true');
      }
      return reply.code(response.status).headers(response.headers).send(response.body);
    }
  },
  { name: 'idempotent-start', fastify: '5.x' },
);

/** Finds out whether a step waits for an outside event, and keeps the fields that the 202 then has. */
function watchForWait<Input>(
  saga: BoundSaga<Input> | BoundWorkflow<Input>,
  { tenant, id }: Pick<SagaRow, 'tenant' | 'id'>,
  options: StartOnceOptions<Input>,
) {
  let fields: object | undefined;
  return {
    fields: () => fields,
    shouldEnd: async (): Promise<boolean> => {
      if (!('wake' in saga && Object.values(saga.definition.steps).some(({ wait }) => wait)))
        return false;
      // If Postgres is down, the request goes on waiting.
      const row = await saga.waitingRow(tenant, id).catch(() => undefined);
      if (row !== undefined) fields = options.whileWaiting ? await options.whileWaiting(row) : {};
      return fields !== undefined;
    },
  };
}
