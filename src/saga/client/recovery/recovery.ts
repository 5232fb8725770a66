import {
  cancelledOutcome,
  confirmedOutcome,
  isFinal,
  repairWorkflowId,
  WORKFLOW_NOTE,
} from '../../common/index.js';
import type { RecordRef, SagaDefinition, SagaOutcome } from '../../common/index.js';
import type { OpenSaga } from '../../postgres/saga-store.js';
import type { SagaOptions } from '../options.js';
import { callEngine } from '../temporal/calls.js';
import type { OutdatedCheck } from '../temporal/outdated-check.js';
import { lookUp, startWorkflow } from '../temporal/runs.js';
import type { LookUp, RunningRun } from '../temporal/runs.js';
import type { Signals } from '../temporal/signals.js';
import { cancel, terminate } from '../temporal/stop.js';
import { workflowOptions } from '../temporal/workflow-options.js';
import type { Outcomes } from '../outcomes.js';
import { createOutdatedRuns } from './outdated-runs.js';
import { isStuck, MAX_PATIENT_TASK_ATTEMPTS } from './stuck-workflow.js';
import type { HistorySync } from './sync-from-history.js';
import { createRunningSync } from './sync-running.js';

export type Recovered =
  | 'ended'
  /** Its workflow or its repair is open. A requested cancel was sent again. */
  | 'running'
  /** It had ended, and its outcome is stored now. */
  | 'saved'
  | 'repairing'
  /** Temporal had no workflow for it, or only an outdated one. */
  | 'started'
  /** Its key belongs to another saga, so the row was deleted. */
  | 'unused'
  /** It has neither an idempotency record nor a workflow, and needs an operator. */
  | 'orphaned';

/**
 * Makes the function that resumes or repairs an interrupted saga. A client's retry, a cancel and the reconciler all
 * call it. Concurrent calls are harmless, because each start is rejected or joined and each compensation has a key.
 * It throws `EngineUnavailable` if Temporal is down.
 */
export function createRecovery<Input>(
  definition: SagaDefinition<Input>,
  options: SagaOptions<Input>,
  outcomes: Outcomes<Input>,
  histories: HistorySync,
  signals: Signals,
  isOutdated: OutdatedCheck,
) {
  const { client, store } = options;
  const syncRunning = createRunningSync(definition, options, histories, signals);
  const outdatedRuns = createOutdatedRuns(definition, options, outcomes, histories);

  /** @param isRound whether the reconciler asks, which also syncs a running saga and its row. A request does not wait for that. */
  return async (saga: OpenSaga<Input>, isRound = false): Promise<Recovered> => {
    if (isFinal(saga.status)) return restoreResponse(saga);
    const found = await lookUp(client, saga.workflowId);
    const recovered = await follow(saga, found);
    if (!isRound || recovered !== 'running') return recovered;
    const workflowId = found.kind === 'running' ? saga.workflowId : repairWorkflowId(saga.id);
    const run = found.kind === 'running' ? found : await lookUp(client, workflowId);
    if (run.kind !== 'running') return recovered;
    // An outdated run still needs the actions that were stored while Temporal was down.
    if (await isOutdated(workflowId, run)) await signals.sendActions(saga);
    else await syncRunning(saga, workflowId, run);
    return recovered;
  };

  async function follow(saga: OpenSaga<Input>, found: LookUp): Promise<Recovered> {
    const { tenant, id, workflowId } = saga;
    if (found.kind === 'unknown') return startAgain(saga);
    if (found.memo.resourceId !== id) {
      await store.deleteUnused(tenant, id);
      return 'unused';
    }
    if (found.kind === 'closed-without-result') {
      return repair(await outcomes.asStarted(saga, found.runId), found.memo);
    }
    if (found.kind === 'completed') {
      const { decision } = await outcomes.saveResult(workflowId, found);
      // A decision to compensate stands, and its repair must finish, even if an earlier run had committed.
      const isOverruled =
        decision === 'undo' && (found.result as SagaOutcome).status === 'confirmed';
      return isOverruled ? repair(saga, found.memo) : 'saved';
    }
    if (await isOutdated(workflowId, found)) {
      const migrated = await outdatedRuns.migrate(saga, found);
      return migrated === 'terminated' ? repair(saga, found.memo) : migrated;
    }
    const mustCompensate = saga.cancelRequestedAt !== null || saga.decision === 'undo';
    // Frequent wakes keep a failing task's attempts low, but the note says how long it has failed.
    const maxAttempts = saga.stepNotes?.[WORKFLOW_NOTE]?.state === 'stuck' ? 1 : undefined;
    if (
      found.hasLostActivity ||
      (mustCompensate && (await isStuck(client, workflowId, found, maxAttempts)))
    ) {
      if (!(await terminate(client, workflowId, found.runId))) return 'running';
      return follow(saga, { ...found, kind: 'closed-without-result' });
    }
    if (saga.cancelRequestedAt !== null) await cancel(client, workflowId);
    return 'running';
  }

  /** A purged key was repeated, and its terminated workflow has no result. The row has the outcome. */
  async function restoreResponse(saga: OpenSaga<Input>): Promise<Recovered> {
    const { record, reason, steps } = saga;
    if (record === undefined || saga.hasResponse) return 'ended';
    const outcome =
      reason === null ? confirmedOutcome(await store.resultOf(saga)) : cancelledOutcome(reason);
    await outcomes.saveOutcome(saga, { outcome, record, steps });
    return 'saved';
  }

  async function startAgain(saga: OpenSaga<Input>): Promise<Recovered> {
    if (saga.record === undefined) return 'orphaned';
    const isRepaired = (await lookUp(client, repairWorkflowId(saga.id))).kind !== 'unknown';
    if (saga.decision === 'undo' || isRepaired) return repair(saga, saga.record);
    const isCancelled = saga.cancelRequestedAt !== null;
    const workflow = await workflowOptions(definition, options, saga, saga.record, { isCancelled });
    const run = await startWorkflow(client, saga.workflowId, workflow);
    // The process that started the workflow first may not have seen a cancel.
    return run.kind === 'started' ? 'started' : follow(saga, run);
  }

  /** Starts a repair, unless one is open or has completed. A second one might find another reason. */
  async function repair(saga: OpenSaga<Input>, record: RecordRef): Promise<Recovered> {
    const repairId = repairWorkflowId(saga.id);
    const earlier = await lookUp(client, repairId);
    if (earlier.kind === 'running') {
      if (!(await isHopeless(saga, earlier))) return 'running';
      if (!(await terminate(client, repairId, earlier.runId))) return 'running';
    }
    if (earlier.kind === 'completed') {
      await outcomes.saveResult(repairId, earlier);
      return 'saved';
    }
    await histories.syncResolves(saga);
    const { workflowType, memo, ...start } = await workflowOptions(
      definition,
      options,
      saga,
      record,
      {
        isRepair: true,
      },
    );
    await callEngine(client, () =>
      client.workflow.start(workflowType, {
        ...start,
        workflowId: repairId,
        memo: { ...memo },
        workflowIdReusePolicy: 'ALLOW_DUPLICATE',
        workflowIdConflictPolicy: 'USE_EXISTING',
      }),
    );
    return 'repairing';
  }

  /** Whether an open repair has to make way for a new one. */
  async function isHopeless(saga: OpenSaga<Input>, run: RunningRun): Promise<boolean> {
    const repairId = repairWorkflowId(saga.id);
    if (await isOutdated(repairId, run)) return !(await outdatedRuns.waitsForOperator(saga, run));
    return (
      run.hasLostActivity === true || isStuck(client, repairId, run, MAX_PATIENT_TASK_ATTEMPTS)
    );
  }
}
