import type { Client } from '@temporalio/client';
import type { SagaStatus } from '../../common/index.ts';
import { explainMissingTable } from '../../postgres/migrate.ts';
import type {
  Admit,
  KeyedRequest,
  PurgedKey,
  Records,
  RecordState,
  RowWrites,
  StoredResponse,
} from '../../postgres/records.ts';
import { OTHER_SAGA } from '../../postgres/records.ts';
import type { OpenSaga } from '../../postgres/store.ts';
import type { Columns } from '../../postgres/table.ts';
import type { StartOptions } from '../options.ts';
import type { RequestKind, StartHooks } from './start-hooks.ts';
import type { Recovered } from '../recovery/recovery.ts';
import { EngineUnavailable, isEngineUnavailable } from '../temporal/errors.ts';
import { lookUp, startWorkflow } from '../temporal/runs.ts';
import type { CompletedRun, Found, LookUp, Started, WorkflowStart } from '../temporal/runs.ts';

export interface RowOptions {
  /** Values for the saga's row that stay out of the workflow. */
  readonly columns?: Columns;
  /** Enforces a rule across sagas, such as a cap on a sum. A repeated request does not run it. */
  readonly admit?: Admit;
}

/** What a keyed request creates. */
export interface Operation {
  readonly mintId: () => string;
  /** True if the key always gives the same id, so that a new record may still have an old workflow. */
  readonly isIdDerived?: boolean;
  readonly rows: RowWrites;
  /** The rows of a workflow that exists already, built from its input. */
  readonly rowsOfRun: (run: Found) => Promise<RowWrites>;
  /** Gives a new row the input and the date of the workflow that its derived id has already. */
  readonly followRun?: (run: Found) => Promise<void>;
  /** @returns undefined if the resource's outcome is decided, so that it needs a repair instead. */
  readonly workflowOf: (resourceId: string, isNew: boolean) => Promise<WorkflowStart | undefined>;
  /** Stores the response of a workflow whose record has lost it. */
  readonly saveResult: (run: CompletedRun) => Promise<unknown>;
}

export type StartResult =
  | { readonly kind: 'other-body'; readonly isOtherSaga?: true }
  /** The key's workflow belongs to another deployment in the same namespace. Nothing was started. */
  | { readonly kind: 'other-deployment' }
  | ({ readonly resourceId: string } & (
      | { readonly kind: 'completed'; readonly response: StoredResponse }
      /** `runId` is undefined if a repeat of the request was faster, and so counts as the first request. */
      | { readonly kind: 'started'; readonly runId: string | undefined }
      /** `abandoned`: the workflow closed without an outcome. */
      | { readonly kind: 'running' | 'abandoned' }
      /** The key's record and workflow are gone, so neither its request nor its response is known. */
      | { readonly kind: 'expired'; readonly status: SagaStatus }
      /** The resource is stored and its workflow may have started. The client repeats the key. */
      | {
          readonly kind: 'engine-unavailable';
          readonly cause: unknown;
          /** True if only Temporal knows whether this is the request's resource, because the key was used before. */
          readonly isTentative?: boolean;
        }
    ));

interface Hooks extends StartHooks {
  /** Whether a run belongs to another saga. Two sagas with one `workflowIdPrefix` have the same workflow ID for a key. */
  isOtherSaga?(found: Found): Promise<boolean>;
}

/** Makes an idempotent start that also recovers an interrupted workflow, so a key is never stuck. */
export function createRecoveringStart<Input>(
  workflowType: string,
  options: StartOptions<Input>,
  recover: (saga: OpenSaga<Input>) => Promise<Recovered>,
): (request: KeyedRequest, operation: Operation) => Promise<StartResult> {
  const { client, store, taskQueue } = options;
  const lacksRow = async ({ memo }: Found): Promise<boolean> =>
    (await store.read(memo.tenant, memo.resourceId)) === undefined;
  const tryStart = createStartAttempt(store.records, client, {
    ...options,
    // A saga that has a row here began before this deployment changed its task queue.
    isForeign: async (found) => found.taskQueue !== taskQueue && (await lacksRow(found)),
    isOtherSaga: async (found) => found.type !== workflowType && (await lacksRow(found)),
  });

  return async (request, operation) => {
    const result = await tryStart(request, operation).catch(explainMissingTable);
    if (result.kind === 'engine-unavailable' && !result.isTentative) {
      return {
        ...result,
        isTentative: await store.sharesKey({ ...request, id: result.resourceId }),
      };
    }
    if (result.kind !== 'abandoned') return result;
    const row = await store.read(request.tenant, result.resourceId);
    try {
      const state = row && (await recover(row));
      return state === 'saved' || state === 'ended' ? await tryStart(request, operation) : result;
    } catch (cause) {
      if (!isEngineUnavailable(cause)) throw cause;
      return { kind: 'engine-unavailable', resourceId: result.resourceId, cause };
    }
  };
}

/**
 * Turns a keyed request into one workflow: first the idempotency record, then a start that Temporal rejects if it is
 * a duplicate. A request that finds the record unfinished tries the start again, which covers a crash in between.
 */
export function createStartAttempt(records: Records, client: Client, hooks: Hooks = {}) {
  return async (request: KeyedRequest, operation: Operation): Promise<StartResult> => {
    const take = (): Promise<RecordState | PurgedKey> =>
      records.take(request, operation.mintId(), operation.rows, (id) => isForgotten(request, id));
    const record = await (hooks.aroundRecord?.(take) ?? take());
    const result = await decideFromRecord(request, operation, record);
    hooks.onRequest?.(
      kindOf(record, result),
      'resourceId' in result ? result.resourceId : undefined,
    );
    return result;
  };

  /** An expired record still replays while Temporal has its resource's workflow, or is down. */
  async function isForgotten({ workflowId }: KeyedRequest, resourceId: string): Promise<boolean> {
    try {
      const found = await lookUp(client, workflowId);
      return found.kind === 'unknown' || found.memo.resourceId !== resourceId;
    } catch (error) {
      if (error instanceof EngineUnavailable) return false;
      throw error;
    }
  }

  /**
   * Whether the key's workflow is another saga's. It is false while Temporal is down, so that a stored response is
   * replayed.
   */
  async function isOfOtherSaga({ workflowId }: KeyedRequest): Promise<boolean> {
    const found = await lookUp(client, workflowId).catch(() => undefined);
    return found !== undefined && 'memo' in found && (await hooks.isOtherSaga?.(found)) === true;
  }

  /**
   * Decides what a request gets, from the record that it has found or written.
   *
   * | The record             | The key's workflow in Temporal  | Result                                                |
   * | ---------------------- | ------------------------------- | ----------------------------------------------------- |
   * | has a response         | not needed                      | `completed`, a replay                                 |
   * | finished, other body   | not needed                      | `other-body`                                          |
   * | unfinished, other body | its memo decides                | `checkConflict`                                       |
   * | new                    | none, so the start succeeds     | `started`: the ordinary case                          |
   * | new                    | just started for this record    | `started`: the reconciler or a repeat was faster      |
   * | new                    | older, so the start is rejected | `follow`: the first record was lost with its row      |
   * | unfinished             | none                            | `started`, or `abandoned` if the outcome is decided   |
   * | unfinished             | exists                          | `follow`: `running`, `completed` or `abandoned`       |
   * | purged, with a row     | exists                          | `follow`                                              |
   * | purged, with a row     | none                            | `expired`                                             |
   * | any but finished       | Temporal is down                | `engine-unavailable`                                  |
   *
   * Two rare cases add the other branches. `OTHER_SAGA`: another saga has this key or this id. `isIdDerived`: a refund's
   * id follows from its key, so an equal id does not prove that the workflow is this request's own.
   */
  async function decideFromRecord(
    request: KeyedRequest,
    operation: Operation,
    record: RecordState | PurgedKey,
  ): Promise<StartResult> {
    if (record.kind === 'purged') return followPurged(request, operation, record);
    if (record.kind === 'completed')
      return record.lacksRow && (await isOfOtherSaga(request)) ? OTHER_SAGA : record;
    if (record.kind === 'other-body')
      return record.finished ? record : checkConflict(request, operation);
    const { resourceId } = record;
    const isNew = record.kind === 'new';
    // Another saga may derive the same id, and have its row.
    if (isNew && operation.isIdDerived && (await records.find(request)) === OTHER_SAGA) {
      await records.release(request, '', operation.rows);
      return OTHER_SAGA;
    }
    try {
      // An unfinished record most likely has a workflow, and a describe is cheaper than a rejected start.
      const seen: LookUp = isNew ? { kind: 'unknown' } : await lookUp(client, request.workflowId);
      // A record is written together with its row, so a missing row is in another saga's table.
      if (seen.kind === 'unknown' && record.lacksRow) return OTHER_SAGA;
      const run =
        seen.kind === 'unknown' ? await start(request, operation, isNew, resourceId) : seen;
      if (!('memo' in run)) return { ...run, resourceId };
      if (isNew && operation.isIdDerived && run.memo.requestHash === request.requestHash)
        await operation.followRun?.(run);
      // The reconciler or a repeated request has started this request's own workflow.
      const isOld =
        operation.isIdDerived &&
        (run.kind !== 'running' || run.memo.requestHash !== request.requestHash);
      if (isNew && run.memo.resourceId === resourceId && !isOld) {
        return { kind: 'started', runId: run.memo.isRepeated ? undefined : run.runId, resourceId };
      }
      return await follow(request, operation, run, resourceId);
    } catch (cause) {
      if (!(cause instanceof EngineUnavailable)) throw cause;
      return { kind: 'engine-unavailable', resourceId, cause };
    }
  }

  /** Never starts a workflow, so it does not matter at which moment Temporal forgets the key. */
  async function followPurged(
    request: KeyedRequest,
    operation: Operation,
    { resourceId, status }: PurgedKey,
  ): Promise<StartResult> {
    try {
      const found = await lookUp(client, request.workflowId);
      const isGone =
        found.kind === 'unknown' ||
        (await hooks.isForeign?.(found)) ||
        (await hooks.isOtherSaga?.(found));
      if (isGone) return { kind: 'expired', resourceId, status };
      return await follow(request, operation, found);
    } catch (cause) {
      if (!(cause instanceof EngineUnavailable)) throw cause;
      return { kind: 'engine-unavailable', resourceId, cause, isTentative: true };
    }
  }

  async function start(
    { workflowId }: KeyedRequest,
    operation: Operation,
    isNew: boolean,
    resourceId: string,
  ): Promise<Started | Found | { readonly kind: 'abandoned' }> {
    const workflow = await operation.workflowOf(resourceId, isNew);
    if (workflow === undefined) return { kind: 'abandoned' };
    const memo = isNew ? workflow.memo : { ...workflow.memo, isRepeated: true };
    return startWorkflow(client, workflowId, { ...workflow, memo }, hooks.eagerClient?.());
  }

  /** Follows a workflow that existed before. Its memo takes precedence over the record. */
  async function follow(
    request: KeyedRequest,
    operation: Operation,
    found: Found,
    recordedId?: string,
  ): Promise<StartResult> {
    const { resourceId, requestHash } = found.memo;
    const isForeign = resourceId !== recordedId && (await hooks.isForeign?.(found));
    const isOtherSaga = await hooks.isOtherSaga?.(found);
    if (isForeign || isOtherSaga || requestHash !== request.requestHash) {
      // This request took a key that is in use: its record was lost, or is in another database.
      await records.release(request, resourceId, operation.rows);
      if (isForeign) return { kind: 'other-deployment' };
      return isOtherSaga ? OTHER_SAGA : { kind: 'other-body' };
    }
    if (resourceId !== recordedId) {
      const rows = await operation.rowsOfRun(found);
      await records.adopt(request, resourceId, rows, found.kind === 'completed');
    }
    if (found.kind === 'running') return { kind: 'running', resourceId };
    if (found.kind === 'closed-without-result') return { kind: 'abandoned', resourceId };
    const stored = await records.find(request);
    if (stored?.kind === 'completed') return stored;
    await operation.saveResult(found);
    const saved = await records.find(request);
    return saved?.kind === 'completed' ? saved : { kind: 'abandoned', resourceId };
  }

  /**
   * Checks an unfinished record with another body, which may itself be wrong. The workflow's memo decides, if there is
   * one.
   */
  async function checkConflict(request: KeyedRequest, operation: Operation): Promise<StartResult> {
    try {
      const found = await lookUp(client, request.workflowId);
      if (found.kind !== 'unknown' && found.memo.requestHash === request.requestHash) {
        return await follow(request, operation, found);
      }
    } catch (error) {
      if (!(error instanceof EngineUnavailable)) throw error;
    }
    return { kind: 'other-body' };
  }
}

function kindOf(record: RecordState | PurgedKey, { kind }: StartResult): RequestKind {
  if (record.kind === 'completed' && kind === 'completed') return 'replayed';
  if (kind === 'other-body' || kind === 'other-deployment' || kind === 'expired') return 'conflict';
  if (kind === 'running') return 'in-progress';
  if (kind === 'completed' || kind === 'abandoned') return 'resumed';
  if (record.kind === 'new') return 'new';
  return kind === 'started' ? 'resumed' : kind;
}
