/** Carries out what `nextAction` decides for an open saga. */
import {
  cancelledOutcome,
  confirmedOutcome,
  isFinal,
  needsOperator,
  persistentFieldOf,
  repairWorkflowId,
} from '../../common/index.ts';
import type { SagaDefinition } from '../../common/index.ts';
import type { OpenSaga } from '../../postgres/store.ts';
import type { SagaOptions } from '../options.ts';
import type { Outcomes } from '../outcomes.ts';
import type { OutdatedCheck } from '../temporal/outdated-check.ts';
import { lookUp, replaceRun, startOrJoin, startWorkflow } from '../temporal/runs.ts';
import type { LookUp } from '../temporal/runs.ts';
import { cancel, terminate } from '../temporal/stop.ts';
import { workflowOptions } from '../temporal/workflow-options.ts';
import { nextAction } from './next-action.ts';
import type { Action, Repairing, Resuming } from './next-action.ts';
import { isStuck } from './stuck-workflow.ts';
import type { HistorySync } from './sync-from-history.ts';
import type { RunningSync } from './sync-running.ts';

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
  { syncRunning }: RunningSync,
  isOutdated: OutdatedCheck,
) {
  const { client, store } = options;
  const field = persistentFieldOf(definition);

  /**
   * @param isRound whether the reconciler asks, which also syncs a running saga and its row. A request does not wait for that.
   * @param found the latest run of the saga's own workflow, if the caller has just looked it up.
   */
  return async (row: OpenSaga<Input>, isRound = false, found?: LookUp): Promise<Recovered> => {
    if (isFinal(row.status)) return restoreResponse(row);
    const own = found ?? (await lookUp(client, row.workflowId));
    const recovered = await act({ goal: 'resume', row, run: own });
    if (!isRound || recovered !== 'running') return recovered;
    const workflowId = own.kind === 'running' ? row.workflowId : repairWorkflowId(row.id);
    const run = own.kind === 'running' ? own : await lookUp(client, workflowId);
    if (run.kind === 'running') await syncRunning(row, workflowId, run);
    return recovered;
  };

  /** An action either ends the recovery, or adds to what is known and asks for the next one. */
  async function act(
    known: Resuming<Input> | Repairing<Input>,
    action: Action<Input> = nextAction(known),
  ): Promise<Recovered> {
    const { row } = known;
    const repairId = repairWorkflowId(row.id);
    const workflowId = known.goal === 'repair' ? repairId : row.workflowId;
    switch (action.do) {
      case 'report':
        return action.state;
      case 'check version':
        return act({ ...known, isOutdated: await isOutdated(workflowId, action.run) });
      case 'check task': {
        const { run, maxAttempts } = action;
        return act({ ...known, isStuck: await isStuck(client, workflowId, run, maxAttempts) });
      }
      case 'look for repair':
        return act({ ...known, hasRepair: (await lookUp(client, repairId)).kind !== 'unknown' });
      case 'look for stuck call': {
        // The row may come from a backup.
        const { steps = [] } = (await histories.storeHistoryFacts(row)) ?? {};
        return act({ ...known, hasStuckCall: steps.some((step) => needsOperator(step, field)) });
      }
      case 'read row again':
        return act({ ...known, currentRow: (await outcomes.readAfterReset(row)) ?? row });
      case 'save result': {
        const { decision } = await outcomes.saveResult(workflowId, action.run);
        return act({ ...known, savedDecision: decision });
      }
      case 'cancel':
        await cancel(client, workflowId);
        return 'running';
      case 'delete row':
        await store.deleteUnused(row.tenant, row.id);
        return 'unused';
      case 'terminate': {
        const wasOpen = await terminate(client, workflowId, action.run.runId);
        return wasOpen ? act(known, action.next) : 'running';
      }
      case 'start': {
        const { record, isCancelled } = action;
        const start = await workflowOptions(definition, options, row, record, { isCancelled });
        const run = await startWorkflow(client, workflowId, start);
        // The process that started the workflow first may not have seen a cancel.
        return run.kind === 'started' ? 'started' : act({ goal: 'resume', row, run });
      }
      case 'replace': {
        const { run, row: current, isCancelled } = action;
        const flags = { isCancelled };
        const start = await workflowOptions(definition, options, current, run.memo, flags);
        return (await replaceRun(client, workflowId, run.runId, start)) ? 'started' : 'running';
      }
      case 'turn to repair': {
        const { record, inputFrom } = action;
        const started = inputFrom === undefined ? row : await outcomes.asStarted(row, inputFrom);
        return act({ goal: 'repair', row: started, record, run: await lookUp(client, repairId) });
      }
      case 'start repair': {
        await histories.syncResolves(row);
        const flags = { isRepair: true };
        const start = await workflowOptions(definition, options, row, action.record, flags);
        await startOrJoin(client, repairId, start);
        return 'repairing';
      }
    }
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
}
