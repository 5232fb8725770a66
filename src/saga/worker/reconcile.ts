import { cancellationSignal, heartbeat, log } from '@temporalio/activity';
import type { Client } from '@temporalio/client';
import pLimit from 'p-limit';
import { decodePayload, isDamaged, isEngineUnavailable } from '../client/index.js';
import type { BoundSaga } from '../client/index.js';
import type { MaintenanceActivities, SagaRef } from '../common/index.js';
import type { OpenSaga } from '../postgres/index.js';
import { Overloaded } from '../runtime/index.js';

/** A few seconds of work, so that a round ends before the next one is due. */
const MAX_SAGAS = 500;

/** A backlog must not crowd out new requests. */
const IN_FLIGHT = 20;

const PAGE_SIZE = 500;

/** Each comparison overlaps the last one: visibility lags, and the servers' clocks may differ. */
const OVERLAP_MS = 60_000;

/** This many workflows are compared in any case, which finds rows that were deleted by mistake. */
const LEAST_COMPARED = 1_000;

/** Without an earlier comparison, this many workflows over this long without a lost row are enough. */
const MANY_COMPARED = 10_000;
const LONG_MS = 600_000;

/** Small enough not to hold up requests, which write the same table. */
const PURGE_BATCH = 1_000;

export interface MaintenanceOptions {
  /** The reconciler leaves a saga alone that was written or checked more recently. Default 20. */
  readonly untouchedSeconds?: number;
  /** Reports each saga that the reconciler acted on. */
  readonly onRecovered?: (what: string) => void;
  /** Recognizes a Postgres outage, which ends a round early. */
  readonly isStoreDown?: (error: unknown) => boolean;
}

/** The activities of the two Schedules. */
export function createMaintenance(
  sagas: readonly BoundSaga[],
  { untouchedSeconds = 20, onRecovered, isStoreDown }: MaintenanceOptions,
): MaintenanceActivities {
  return {
    async reconcile() {
      const counts: Record<string, number> = {};
      const count = (what: string): void => {
        counts[what] = (counts[what] ?? 0) + 1;
        if (what !== 'running' && what !== 'ended') onRecovered?.(what);
      };
      for (const saga of sagas) {
        const rows = await saga.options.store.takeUntouched(untouchedSeconds, MAX_SAGAS);
        await pLimit(IN_FLIGHT).map(rows, async (row) => count(await recoverOne(saga, row)));
        await restoreLostRows(saga, async (lost) => count(await restoreOne(saga, lost)));
      }
      return counts;
    },

    async purge() {
      let purged = 0;
      for (const { options } of sagas) {
        for (let batch = PURGE_BATCH; batch === PURGE_BATCH; purged += batch) {
          checkIn();
          batch = await options.store.records.purge(PURGE_BATCH);
        }
      }
      return purged;
    },
  };

  /** @throws only if a server is down. One unreadable workflow does not hold up the others. */
  async function restoreOne(saga: BoundSaga, { workflowId, id }: SagaRef): Promise<string> {
    const ids = { [saga.definition.idField]: id };
    try {
      await saga.restoreRows(workflowId);
      log.warn('restored the lost rows of a saga', ids);
      return 'restored';
    } catch (error) {
      const isEngineDown = isEngineUnavailable(error) && !isDamaged(error);
      if (isEngineDown || isStoreDown?.(error) || error instanceof Overloaded) throw error;
      log.error('cannot restore the lost rows of a saga', { ...ids, error });
      return 'failed';
    }
  }
}

async function recoverOne(saga: BoundSaga, row: OpenSaga): Promise<string> {
  checkIn();
  const ids = { [saga.definition.idField]: row.id };
  try {
    const state = await saga.recover(row);
    if (state === 'orphaned') {
      log.error('an open saga has no idempotency record and no workflow: check its ledgers', ids);
    } else if (state !== 'running' && state !== 'ended')
      log.warn('recovered a saga', { ...ids, state });
    return state;
  } catch (error) {
    log.warn('could not recover a saga; the next round tries again', { ...ids, error });
    return 'failed';
  }
}

/** Finds the workflows that have no row, as after a restore of Postgres. */
async function restoreLostRows(
  saga: BoundSaga,
  restore: (lost: SagaRef) => Promise<void>,
): Promise<void> {
  const { client, store, taskQueue } = saga.options;
  const { workflow } = saga.definition;
  const queue = `${client.options.namespace}/${taskQueue}/${workflow}`;
  const comparedUntil = await store.comparedUntil(queue);
  const ours = `WorkflowType = '${workflow}' and TaskQueue = '${taskQueue}'`;
  let newestMs = 0;
  let hasLost = false;
  // Separately, because Temporal lists open workflows first, and thousands of stuck ones would hide the closed ones.
  for (const status of ["= 'Running'", "!= 'Running'"]) {
    const list = await compare(saga, `${ours} and ExecutionStatus ${status}`, comparedUntil);
    newestMs = Math.max(newestMs, list.newestMs);
    hasLost ||= list.lost.length > 0;
    // Oldest first: an interrupted round leaves the newest, so the next round sees that there is more.
    while (list.lost.length > 0) {
      checkIn();
      await Promise.all(list.lost.splice(-IN_FLIGHT).map(restore));
    }
  }
  if (newestMs === 0) return;
  // More lost rows may be listed late, or may have failed just now.
  const until = new Date(hasLost ? newestMs - LONG_MS : newestMs);
  await store.setComparedUntil(queue, until, comparedUntil);
}

/** Reads a visibility list, newest first. Times are relative to the newest workflow, because clocks may differ. */
async function compare({ options }: BoundSaga, query: string, comparedUntil = new Date(0)) {
  let newestMs = 0;
  let compared = 0;
  const lost: SagaRef[] = [];
  for await (const page of pagesOf(options.client, query)) {
    checkIn();
    const missing = await options.store.missing(page);
    lost.push(...page.filter(({ id }) => missing.has(id)));
    compared += page.length;
    newestMs = Math.max(newestMs, ...page.map(({ atMs }) => atMs));
    const oldestMs = page.at(-1)?.atMs ?? Infinity;
    const isEnough =
      oldestMs < comparedUntil.getTime() - OVERLAP_MS
        ? compared >= LEAST_COMPARED
        : compared >= MANY_COMPARED && oldestMs < newestMs - LONG_MS;
    if (missing.size === 0 && isEnough) break;
  }
  return { lost, newestMs };
}

/** Decodes two memo fields only. The SDK's own list decodes everything, which takes longer than the rest of a round. */
async function* pagesOf(client: Client, query: string) {
  const { namespace } = client.options;
  let nextPageToken: Uint8Array = new Uint8Array();
  do {
    const request = { namespace, query, pageSize: PAGE_SIZE, nextPageToken };
    const page = await client.workflowService.listWorkflowExecutions(request);
    const sagas: (SagaRef & { readonly atMs: number })[] = [];
    for (const { execution, memo, closeTime, startTime } of page.executions) {
      const workflowId = execution?.workflowId ?? '';
      const tenant = await decodePayload(client, workflowId, memo?.fields?.['tenant']);
      const id = await decodePayload(client, workflowId, memo?.fields?.['resourceId']);
      const { seconds, nanos } = closeTime ?? startTime ?? {};
      const atMs = Number(seconds ?? 0) * 1_000 + (nanos ?? 0) / 1e6;
      if (typeof tenant === 'string' && typeof id === 'string') {
        sagas.push({ workflowId, tenant, id, atMs });
      }
    }
    yield sagas;
    nextPageToken = page.nextPageToken;
  } while (nextPageToken.length > 0);
}

/** Heartbeats. @throws CancelledFailure if Temporal has timed this run out, so that the next one may be running. */
function checkIn(): void {
  heartbeat();
  cancellationSignal().throwIfAborted();
}
