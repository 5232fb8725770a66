/**
 * Makes the response to a request with an idempotency key, for any server. `submit` and the Fastify plugin send what it
 * returns.
 */
import type { SagaDefinition, SagaRef, StepRecord } from '../../common/index.ts';
import type { OutcomeFeed } from '../../postgres/outcome-feed.ts';
import type { KeyedRequest, StoredResponse } from '../../postgres/records.ts';
import type { SagaRow } from '../../postgres/table.ts';
import type { StartOptions } from '../options.ts';
import { fingerprint } from './fingerprint.ts';
import type { FingerprintedRequest } from './fingerprint.ts';
import type { RowOptions, StartResult } from './idempotent-start.ts';
import { digestOf, workflowIdFor } from './key.ts';
import { readPreference } from './prefer.ts';
import type { StartProblem } from './problems.ts';
import type { UntilStored } from './waiting.ts';

/** A bound saga or plain workflow. */
export interface Startable<Input> {
  readonly definition: Partial<Pick<SagaDefinition<Input>, 'steps' | 'workflow'>>;
  readonly options: StartOptions<Input>;
  start(
    request: KeyedRequest,
    inputOf: (id: string) => Input,
    row?: RowOptions,
  ): Promise<StartResult>;
  waitingRow?(tenant: string, id: string): Promise<SagaRow<Input> | undefined>;
  awaitResult?(request: KeyedRequest, id: string, signal: AbortSignal): Promise<void>;
}

export interface KeyOwner {
  /** The tenant, within which keys are unique. Take it from the credentials, never from the body. */
  readonly tenant: string;
  /** The scope within which keys are unique. Default: the method and the route, such as `POST:/trips`. */
  readonly scope?: string | undefined;
}

export interface AnswerOptions<Input> extends RowOptions {
  /**
   * A request gets its 202 as soon as a step waits for an outside event. This adds fields to that 202, such as what
   * the customer must do. They are not stored. Return undefined if the event has happened, to keep waiting.
   */
  whileWaiting?(saga: SagaRow<Input>): Promise<object | undefined>;
  /**
   * With these fields, a request gets its 202 as soon as a step of a forward-only saga needs an operator.
   * @internal
   */
  readonly whileStuck?: object;
}

export interface WaitOptions {
  /** The `Prefer` header. */
  readonly prefer?: string | readonly string[] | null | undefined;
  /** How long a request without `Prefer` waits for the outcome before it gets 202. Default 10. */
  readonly waitSeconds?: number | undefined;
  /** Ends the wait with a 202. The saga goes on. */
  readonly signal?: AbortSignal | undefined;
}

export interface WaitContext extends WaitOptions {
  /** Opens the feed of outcomes. It is called only if the request may wait. */
  readonly feed: () => OutcomeFeed;
  readonly untilStored: UntilStored;
  readonly onResultError?: (error: unknown) => void;
}

export type Answer =
  | { readonly problem: StartProblem; readonly id?: string }
  | (Omit<StoredResponse, 'body'> & {
      readonly id: string;
      /** The stored text, or the fields of a 202. */
      readonly body: string | object;
      /** Whether another request started the workflow. */
      readonly isReplay?: boolean;
    });

export function keyedRequestOf(
  workflowIdPrefix: string,
  { tenant, scope, key }: KeyOwner & { readonly key: string },
  request: FingerprintedRequest,
): KeyedRequest {
  const owner = { tenant, scope: scope ?? `${request.method}:${request.route}`, key };
  return {
    ...owner,
    keyDigest: digestOf(key),
    requestHash: fingerprint(request),
    workflowId: workflowIdFor(workflowIdPrefix, owner),
  };
}

/**
 * Whether the key has a record of this same request. A purged key that a row keeps counts with any request, because it
 * starts nothing.
 */
export async function isRepeated<Input>(
  saga: Startable<Input>,
  request: KeyedRequest,
): Promise<boolean> {
  const { store, keepsKeys } = saga.options;
  const record = await store.records.find(request);
  if (record !== undefined) return record.kind !== 'other-body';
  return keepsKeys === true && (await store.records.findPurged(request)) !== undefined;
}

/** Starts the saga of a key at most once, and waits for its stored response. */
export async function startAndRespond<Input>(
  saga: Startable<Input>,
  request: KeyedRequest,
  inputOf: (id: string) => Input,
  options: AnswerOptions<Input>,
  context: WaitContext,
): Promise<Answer> {
  const preference = readPreference([context.prefer ?? []].flat().join(', '));
  const seconds = preference?.waitSeconds ?? context.waitSeconds ?? 10;
  // The feed is opened before the start, so that it does not miss a saga that ends at once.
  const feed = seconds > 0 ? context.feed() : undefined;
  const result = await saga.start(request, inputOf, options);
  if (result.kind === 'other-body') {
    const detail = `Another saga has used this key in the scope ${JSON.stringify(request.scope)}, or has the same id. If this saga's \`workflow\` was renamed, keep its \`scope\`, because a new one would run the saga again: see "Rename a saga" in the library's manual. Otherwise they are two sagas. Give each saga its own \`scope\`.`;
    return { problem: { type: 'idempotency-key-reused', ...(result.isOtherSaga && { detail }) } };
  }
  if (result.kind === 'other-deployment') return { problem: { type: 'idempotency-key-taken' } };
  const { resourceId: id } = result;
  if (result.kind === 'completed') return final(id, result.response, true);
  if (result.kind === 'expired')
    return { problem: { type: 'idempotency-key-expired', id, sagaStatus: result.status } };

  const pending = () =>
    saga.options.pending({ id, workflowId: request.workflowId, input: inputOf(id) });
  if (result.kind === 'engine-unavailable') {
    const where = result.isTentative
      ? { headers: { 'retry-after': '1' } }
      : { id, headers: pending().headers };
    return { problem: { type: result.kind, ...where, cause: result.cause } };
  }
  if (preference === undefined && result.kind !== 'started') {
    return { id, problem: { type: 'request-in-progress', headers: pending().headers } };
  }
  const applied = preference && { 'preference-applied': preference.applied };
  const runId = result.kind === 'started' ? result.runId : undefined;
  const waiting = saga.awaitResult && new AbortController();
  // If this fails, the next request or the reconciler stores the result.
  if (waiting !== undefined) {
    saga.awaitResult?.(request, id, waiting.signal).catch((error: unknown) => {
      if (!waiting.signal.aborted) context.onResultError?.(error);
    });
  }
  const wait = watchForWait(saga, { ...request, id }, options);
  // A repeated request has missed the notice that the wait has begun.
  const isWaiting = runId === undefined && (await wait.shouldEnd());
  const sources = feed && { feed, records: saga.options.store.records, shouldEnd: wait.shouldEnd };
  const stored =
    sources && !isWaiting
      ? await context.untilStored(sources, request, runId, seconds, context.signal)
      : undefined;
  waiting?.abort();
  if (stored !== undefined) return final(id, stored, runId === undefined, applied);
  const { headers, body } = pending();
  return {
    id,
    status: 202,
    headers: { ...applied, ...headers },
    body: { ...body, ...wait.fields() },
  };
}

function final(id: string, response: StoredResponse, isReplay: boolean, more?: object): Answer {
  const replayed = isReplay && { 'idempotent-replayed': 'true' };
  return { ...response, id, isReplay, headers: { ...more, ...replayed, ...response.headers } };
}

/** The saga's status cannot tell, because it outlasts a resolve. */
const awaitsOperator = ({ state, interventions = [] }: StepRecord): boolean =>
  state === 'stuck' && !interventions.some(({ action }) => action === 'resolve');

/** Finds out whether the saga waits for an operator or an outside event, and keeps the fields that the 202 then has. */
function watchForWait<Input>(
  saga: Startable<Input>,
  { tenant, id }: Pick<SagaRef, 'tenant' | 'id'>,
  options: AnswerOptions<Input>,
) {
  let fields: object | undefined;
  return {
    fields: () => fields,
    shouldEnd: async (): Promise<boolean> => {
      fields = (await fieldsIfStuck()) ?? (await fieldsIfWaiting()) ?? fields;
      return fields !== undefined;
    },
  };

  // If Postgres is down, both return undefined, and the request goes on waiting.
  async function fieldsIfStuck(): Promise<object | undefined> {
    if (options.whileStuck === undefined) return undefined;
    const row = await saga.options.store.read(tenant, id).catch(() => undefined);
    return row?.steps?.some(awaitsOperator) ? options.whileStuck : undefined;
  }

  async function fieldsIfWaiting(): Promise<object | undefined> {
    if (!Object.values(saga.definition.steps ?? {}).some(({ wait }) => wait)) return undefined;
    const row = await saga.waitingRow?.(tenant, id).catch(() => undefined);
    return row && (options.whileWaiting ? options.whileWaiting(row) : {});
  }
}
