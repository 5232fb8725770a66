import pLimit from 'p-limit';
import { waitDeadlineMs } from '../../common/index.ts';
import type { SagaRef } from '../../common/index.ts';
import { Overloaded } from '../../postgres/errors.ts';
import type { OpenSaga } from '../../postgres/store.ts';
import { isSaga, withAfterCommit } from '../bind.ts';
import type { AnySaga, BoundWorkflow, SagaRuntime } from '../bound-saga.ts';
import { isEngineUnavailable } from '../temporal/errors.ts';
import { withoutBacklog } from './backlog.ts';
import type { Check } from './backlog.ts';
import { restoreLostRows } from './lost-rows.ts';
import type { LostSaga } from './lost-rows.ts';
import { statusesToRelease } from './next-action.ts';

/** A few seconds of work, so that a round ends before the next one is due. */
const MAX_SAGAS = 500;

/** A backlog must not crowd out new requests. */
const IN_FLIGHT = 20;

type Bound = SagaRuntime | BoundWorkflow;
type Log = (message: string, fields: Record<string, unknown>) => void;

export interface MaintenanceOptions {
  /** The reconciler leaves a saga alone that was written or checked more recently. Default 20. */
  readonly untouchedSeconds?: number;
  /** Reports each saga that the reconciler acted on. */
  readonly onRecovered?: (what: string) => void;
  /** Recognizes a Postgres outage, which ends a round early. */
  readonly isStoreDown?: (error: unknown) => boolean;
  /** Default: the console. */
  readonly log?: { readonly warn: Log; readonly error: Log };
  /** A round calls this between pieces of work. It may throw to end the round. */
  readonly checkIn?: () => void;
}

/**
 * Runs one round of the reconciler: it starts sagas that never started, repairs terminated ones, and restores lost
 * rows. `sagaPlugin` runs it for you. Concurrent rounds are harmless. The time-skipping server cannot list workflows, so
 * there it restores no rows.
 *
 * @returns how many sagas were found in each state.
 * @example
 * await reconcileOnce([trips], { untouchedSeconds: 0 }); // { repairing: 1, running: 4 }
 */
export async function reconcileOnce(
  sagas: readonly (AnySaga | BoundWorkflow)[],
  options: MaintenanceOptions = {},
): Promise<Record<string, number>> {
  const { untouchedSeconds = 20, onRecovered, isStoreDown, log = console, checkIn } = options;
  const counts: Record<string, number> = {};
  const failures: unknown[] = [];
  for (const saga of sagas.flatMap<Bound>(withAfterCommit)) {
    try {
      await reconcile(saga);
    } catch (error) {
      if (isStoreDown?.(error)) throw error;
      checkIn?.();
      // A list that fails for orders must not keep refunds from their repair.
      failures.push(error);
    }
  }
  if (failures.length > 0) throw failures[0];
  return counts;

  async function reconcile(saga: Bound): Promise<void> {
    const { store } = saga.options;
    const onUnreadable = (id: string, error: unknown): void => {
      log.error('cannot decode the row of a saga', { [saga.definition.idField]: id, error });
      count('failed');
    };
    const hasWaitChecks = isSaga(saga) && saga.options.sweep !== undefined;
    const rows = await store.takeUntouched(
      untouchedSeconds,
      MAX_SAGAS,
      onUnreadable,
      hasWaitChecks,
    );
    const toCheck = isSaga(saga) ? await withoutBacklog(saga.options, rows) : checksOf(rows);
    const hasBacklog = toCheck.length < rows.length;
    if (hasBacklog) count('running', rows.length - toCheck.length);
    await recoverAll(saga, toCheck);
    if (!isSaga(saga)) return;
    // Thousands of sagas may wait. Wait checks notice a lost workflow, so Temporal is asked only about suspects.
    const seconds = { ...declaredWaitSeconds(saga), ...saga.options.waitSecondsByStep };
    const suspects = hasWaitChecks
      ? await store.suspectWaiting(untouchedSeconds, seconds, MAX_SAGAS, onUnreadable)
      : [];
    await recoverAll(saga, checksOf(suspects));
    const open = await restoreLostRows(
      saga,
      checkIn,
      async (lost) => {
        while (lost.length > 0) {
          checkIn?.();
          const batch = lost.splice(0, IN_FLIGHT);
          await Promise.all(batch.map(async (one) => count(await restoreOne(saga, one))));
        }
      },
      async (closed) => {
        const others = closed.filter((id) => !suspects.some((row) => row.id === id));
        return (
          !hasWaitChecks ||
          recoverAll(saga, checksOf(await store.waitingAmong(others, onUnreadable)))
        );
      },
    );
    // In a backlog, visibility still lists hundreds of workflows as open after their end.
    if (!hasBacklog) await releaseEnded(saga, open);
  }

  function count(what: string, howMany = 1): void {
    counts[what] = (counts[what] ?? 0) + howMany;
    if (what !== 'running' && what !== 'ended') onRecovered?.(what);
  }

  /** @returns false if one has failed. */
  async function recoverAll(saga: Bound, checks: readonly Check[]): Promise<boolean> {
    const states = await pLimit(IN_FLIGHT).map(checks, async (check) => {
      const state = await recoverOne(saga, check);
      count(state);
      return state;
    });
    return !states.includes('failed');
  }

  /**
   * A stuck call can succeed although Temporal has timed its attempt out. The row then has the result, but the workflow
   * still backs off or waits for an operator. `recover` signals it, once no other call of the saga needs an operator.
   */
  async function recoverOne(saga: Bound, { row, run }: Check): Promise<string> {
    checkIn?.();
    const ids = { [saga.definition.idField]: row.id };
    try {
      const state = await (isSaga(saga) ? saga.recover(row, true, run) : saga.recover(row));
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

  /** A reset can take the workflow of an ended saga back to where it waits for an operator, who can no longer act. */
  async function releaseEnded(saga: SagaRuntime, open: readonly SagaRef[]): Promise<void> {
    if (open.length === 0) return;
    const statuses = statusesToRelease(saga.definition, saga.options);
    // Visibility lags, so it lists most sagas that have just ended as open.
    const ended = await saga.options.store.untouchedWithStatus(open, statuses, untouchedSeconds);
    await pLimit(IN_FLIGHT).map(
      open.filter(({ id }) => ended.has(id)),
      async (workflow) => {
        checkIn?.();
        const ids = { [saga.definition.idField]: workflow.id };
        try {
          if (!(await saga.releaseIfWaiting(workflow))) return;
          log.warn('told a waiting workflow that its saga has ended', ids);
          count('released');
        } catch (error) {
          log.warn('could not check the open workflow of an ended saga', { ...ids, error });
        }
      },
    );
  }

  /** @throws only if a server is down, or Temporal cannot show the history. A payload that cannot be decoded is logged. */
  async function restoreOne(saga: SagaRuntime, { workflowId, id }: LostSaga): Promise<string> {
    const ids = id === undefined ? { workflowId } : { [saga.definition.idField]: id };
    try {
      await saga.restoreRows(workflowId);
      log.warn('restored the lost rows of a saga', ids);
      return 'restored';
    } catch (error) {
      if (isEngineUnavailable(error) || isStoreDown?.(error) || error instanceof Overloaded)
        throw error;
      log.error('cannot restore the lost rows of a saga', { ...ids, error });
      return 'failed';
    }
  }
}

const checksOf = (rows: readonly OpenSaga[]): Check[] => rows.map((row) => ({ row }));

/** A row may still wait at another step, under an earlier definition. That one is always a suspect. */
function declaredWaitSeconds({ definition, options }: SagaRuntime): Record<string, number> {
  return Object.fromEntries(
    Object.entries(definition.steps).flatMap(([name, { wait }]) =>
      wait ? [[name, waitDeadlineMs(wait, options.limits) / 1_000]] : [],
    ),
  );
}
