/** Starts and looks up workflows. Every call to Temporal has a timeout. */
import { WorkflowExecutionAlreadyStartedError, WorkflowNotFoundError } from '@temporalio/client';
import type {
  Client,
  ConnectionLike,
  WorkflowExecutionDescription,
  WorkflowOptions,
} from '@temporalio/client';
import { within } from '../../../util/within.js';
import type { RecordRef } from '../../common/index.js';
import { Overloaded } from '../../postgres/errors.js';
import { EngineUnavailable, isPastDeadline, isTransient, TemporalTimeout } from './errors.js';
import { createGate } from './gate.js';
import type { Gate } from './gate.js';

/** A client must get its 503 while Temporal hangs. The call may still take effect. */
const CALL_TIMEOUT_MS = 5_000;

/** Per connection. More calls in flight would only queue in the server and time out. The queue takes about 10 MB. */
const CALL_LIMITS = { inFlight: 100, waiting: 5_000 };

/** Half of Temporal's default, so that a killed worker is noticed while the client still waits. */
const WORKFLOW_TASK_TIMEOUT = '5s';

/** A round is lost only if the workflow is deleted between the start and the describe. */
const MAX_ROUNDS = 3;

const OUTCOME_WRITES = ['commitSaga', 'finishSaga'];

/** A workflow's copy of its idempotency record. It takes precedence over the row, which a restore can lose. */
export interface Memo extends RecordRef {
  readonly resourceId: string;
  /** True if a repeated request started the workflow. That request counts as the first one. */
  readonly isRepeated?: boolean;
}

export interface WorkflowStart extends Omit<WorkflowOptions, 'workflowId' | 'memo'> {
  readonly workflowType: string;
  readonly args: unknown[];
  readonly memo: Memo;
}

export interface Started {
  readonly kind: 'started';
  readonly runId: string;
}

/** A run that Temporal knows. Its ID differs from `firstRunId` after a reset. */
export type Found = {
  readonly memo: Memo;
  readonly taskQueue: string;
  readonly runId: string;
  readonly firstRunId: string;
} & (
  | {
      readonly kind: 'running';
      /** 0 if no workflow task is pending. */
      readonly taskAttempt: number;
      /** One entry per pending activity. Only the activity of a stuck call has no deadline. */
      readonly activities?: readonly { readonly hasDeadline: boolean }[];
      /** Why the write of the saga's outcome keeps failing. */
      readonly writeError?: string | undefined;
      readonly searchAttributes?: Readonly<Record<string, unknown>>;
    }
  | { readonly kind: 'completed'; readonly result: unknown }
  /** Failed, terminated, timed out or cancelled. */
  | { readonly kind: 'closed-without-result' }
);

export type CompletedRun = Extract<Found, { readonly kind: 'completed' }>;
export type RunningRun = Extract<Found, { readonly kind: 'running' }>;
export type LookUp = Found | { readonly kind: 'unknown' };

/** Whether a run waits only for a timer or a signal. */
export const isIdle = ({ taskAttempt, activities = [] }: RunningRun): boolean =>
  taskAttempt === 0 && activities.length === 0;

/**
 * Starts a workflow unless Temporal remembers one with this ID.
 * It has no execution or run timeout, which would close it without compensation.
 *
 * @throws EngineUnavailable if it is unknown whether the workflow has started.
 */
export async function startWorkflow(
  client: Client,
  workflowId: string,
  { workflowType, memo, ...options }: WorkflowStart,
  eagerClient?: Client,
): Promise<Started | Found> {
  const starter = eagerClient ?? client;
  for (let round = 1; round <= MAX_ROUNDS; round += 1) {
    try {
      const { firstExecutionRunId: runId } = await callEngine(starter, () =>
        starter.workflow.start(workflowType, {
          workflowTaskTimeout: WORKFLOW_TASK_TIMEOUT,
          ...options,
          workflowId,
          memo: { ...memo },
          workflowIdReusePolicy: 'REJECT_DUPLICATE',
          workflowIdConflictPolicy: 'FAIL',
          requestEagerStart: eagerClient !== undefined,
        }),
      );
      return { kind: 'started', runId };
    } catch (error) {
      if (!(error instanceof WorkflowExecutionAlreadyStartedError)) throw error;
    }
    const found = await lookUp(client, workflowId);
    if (found.kind !== 'unknown') return found;
  }
  throw new EngineUnavailable(new Error('the workflow keeps being deleted'));
}

/**
 * Returns a workflow's latest run. If that one was closed without a result after a reset, a run that completed
 * before the reset counts instead.
 *
 * @throws EngineUnavailable
 */
export async function lookUp(client: Client, workflowId: string): Promise<LookUp> {
  const latest = await describeRun(client, workflowId);
  if (latest.kind !== 'closed-without-result') return latest;
  return (await completedRun(client, workflowId, latest)) ?? latest;
}

/** Finds a completed run among a workflow's latest run and the runs that it was reset from. */
export async function completedRun(
  client: Client,
  workflowId: string,
  known?: Found,
): Promise<CompletedRun | undefined> {
  const latest = known ?? (await describeRun(client, workflowId));
  if (latest.kind === 'completed') return latest;
  if (latest.kind === 'unknown' || latest.runId === latest.firstRunId) return undefined;
  // Visibility lags, so the first run is always checked.
  const runIds = new Set([latest.firstRunId]);
  const query = `WorkflowId = ${JSON.stringify(workflowId)} and ExecutionStatus = 'Completed'`;
  await callEngine(client, async () => {
    for await (const { runId } of client.workflow.list({ query })) runIds.add(runId);
  });
  for (const runId of runIds) {
    const run = await describeRun(client, workflowId, runId);
    if (run.kind === 'completed' && run.memo.resourceId === latest.memo.resourceId) return run;
  }
  return undefined;
}

function describeRun(client: Client, workflowId: string, wanted?: string): Promise<LookUp> {
  return callEngine(client, async () => {
    try {
      const description = await client.workflow.getHandle(workflowId, wanted).describe();
      const { runId, status, taskQueue, raw } = description;
      const firstRunId = raw.workflowExecutionInfo?.firstRunId ?? '';
      const run = { memo: memoOf(description), taskQueue, runId, firstRunId: firstRunId || runId };
      if (status.name === 'RUNNING' || status.name === 'PAUSED') {
        return { kind: 'running', ...run, ...workOf(description) };
      }
      if (status.name !== 'COMPLETED') return { kind: 'closed-without-result', ...run };
      const result: unknown = await client.workflow.result(workflowId, runId);
      return { kind: 'completed', ...run, result };
    } catch (error) {
      if (error instanceof WorkflowNotFoundError) return { kind: 'unknown' };
      throw error;
    }
  });
}

function workOf({ raw, typedSearchAttributes }: WorkflowExecutionDescription) {
  const attributes = typedSearchAttributes.getAll().map(({ key, value }) => [key.name, value]);
  return {
    taskAttempt: raw.pendingWorkflowTask?.attempt ?? 0,
    activities: (raw.pendingActivities ?? []).map(({ expirationTime }) => ({
      hasDeadline: Number(expirationTime?.seconds ?? 0) > 0,
    })),
    writeError:
      raw.pendingActivities?.find(({ activityType }) =>
        OUTCOME_WRITES.includes(activityType?.name ?? ''),
      )?.lastFailure?.message ?? undefined,
    searchAttributes: Object.fromEntries(attributes) as Record<string, unknown>,
  };
}

function memoOf({ memo, workflowId }: WorkflowExecutionDescription): Memo {
  const { tenant, scope, keyDigest, requestHash, resourceId } = memo ?? {};
  const parts = { tenant, scope, keyDigest, requestHash, resourceId };
  if (Object.values(parts).every((part) => typeof part === 'string'))
    return { ...parts, isRepeated: memo?.['isRepeated'] === true } as unknown as Memo;
  throw new Error(`The memo of the workflow ${workflowId} names no idempotency record.`);
}

const gates = new WeakMap<ConnectionLike, Gate>();

/** Includes the calls that have timed out, but that the SDK is still retrying. */
const openCalls = new WeakMap<ConnectionLike, Set<Promise<unknown>>>();

/**
 * Waits for a slot, then calls Temporal. The wait and the call each have a timeout.
 *
 * @throws EngineUnavailable if there was no usable response in time, or what the call threw.
 */
export async function callEngine<T>({ connection }: Client, call: () => Promise<T>): Promise<T> {
  const gate = gates.get(connection) ?? createGate('calls to Temporal', CALL_LIMITS);
  gates.set(connection, gate);
  try {
    return await gate.run(CALL_TIMEOUT_MS, () =>
      withinTimeLimit(connection, CALL_TIMEOUT_MS, call),
    );
  } catch (error) {
    throw error instanceof Overloaded || isTransient(error) ? new EngineUnavailable(error) : error;
  }
}

/**
 * Calls Temporal with a timeout. It takes no slot, so a health probe still responds when all slots are taken.
 * A gRPC deadline alone is not enough: the SDK retries calls, and notices the deadline only after its backoff.
 *
 * @throws TemporalTimeout, or what the call threw.
 * @internal
 */
export async function withinTimeLimit<T>(
  connection: ConnectionLike,
  limitMs: number,
  call: () => Promise<T>,
): Promise<T> {
  const calling = connection.withDeadline(Date.now() + limitMs, call);
  const calls = openCalls.get(connection) ?? new Set();
  openCalls.set(connection, calls.add(calling));
  const forget = (): void => void calls.delete(calling);
  calling.then(forget, forget);

  try {
    return await within(limitMs, calling, () => new TemporalTimeout(limitMs));
  } catch (error) {
    // The gRPC deadline can fire before the timer.
    throw isPastDeadline(error) ? new TemporalTimeout(limitMs) : error;
  }
}

/**
 * Waits up to `limitMs` for the calls of `withinTimeLimit` to end. Call it before closing the connection: SDK 1.28
 * retries from a timer, and a retry on a closed connection throws an uncaught exception.
 * @internal
 */
export async function callsToEnd(connection: ConnectionLike, limitMs: number): Promise<void> {
  const calls = [...(openCalls.get(connection) ?? [])];
  await within(limitMs, Promise.allSettled(calls)).catch(() => undefined);
}
