/** A restore of Postgres leaves a row behind its run, and an outage of Temporal leaves a run behind its row. */
import { isDeepStrictEqual } from 'node:util';
import {
  END_FIELDS,
  isSettled,
  isWaiting,
  MAX_STUCK_BACKOFF_MS,
  needsOperator,
  persistentFieldOf,
  WORKFLOW_NOTE,
} from '../../common/index.js';
import type { SagaDefinition, StepRecord } from '../../common/index.js';
import type { SagaRow } from '../../postgres/table.js';
import type { SagaOptions } from '../options.js';
import { isIdle, isIdleOrBackingOff } from '../temporal/runs.js';
import type { RunningRun } from '../temporal/runs.js';
import type { Signals } from '../temporal/signals.js';
import { NO_WORKFLOW_ERROR, workflowNoteOf } from './stuck-workflow.js';
import type { HistorySync } from './sync-from-history.js';

/** Makes the function with which the reconciler brings a running saga and its row together. */
export function createRunningSync<Input>(
  definition: SagaDefinition,
  { client, store, sweep }: SagaOptions<Input>,
  { storeHistoryFacts }: HistorySync,
  { sendActions, releaseIfWaiting }: Signals,
): (saga: SagaRow, workflowId: string, run: RunningRun) => Promise<void> {
  const field = persistentFieldOf(definition);
  // After the longest backoff, the run has made an attempt by itself. If those fail, signals would only grow its history.
  const hasJustEnded = (step: StepRecord): boolean =>
    Date.now() - Date.parse(step[END_FIELDS[field]] ?? '') < MAX_STUCK_BACKOFF_MS;

  return async (saga, workflowId, run) => {
    const before = { ...NO_WORKFLOW_ERROR, ...saga.stepNotes?.[WORKFLOW_NOTE] };
    const note = await workflowNoteOf(client, workflowId, run, before);
    if (!isDeepStrictEqual(note, before)) {
      const notes = { [WORKFLOW_NOTE]: note };
      await store.writeNotes([{ tenant: saga.tenant, id: saga.id, notes }]);
    }

    const { activities = [], searchAttributes = {} } = run;
    const steps = saga.steps ?? [];
    const waits = steps.some((step) => isWaiting(step) && step.state === 'running');
    // A run in an ordinary call writes its state afterwards. A waiting run's history grows with each poll.
    const isBusy = activities.some(({ hasDeadline }) => hasDeadline);
    const isKnownToWait =
      waits && searchAttributes[definition.searchAttributes?.status ?? ''] === saga.status;
    if (!isBusy && !isKnownToWait) await storeHistoryFacts(saga);

    // A repair or a reset run can be behind what another run has settled.
    const isLaterRun = workflowId !== saga.workflowId || run.runId !== run.firstRunId;
    const settled = steps.filter((step) => isSettled(step, field)).map(({ name }) => name);
    // After a reset or a restore of Temporal, a run can also be back in a wait that has ended.
    const hasWaited =
      sweep !== undefined &&
      !steps.some((step) => isWaiting(step) || needsOperator(step, field)) &&
      steps.some(({ waitingSince }) => waitingSince);
    const release = (): Promise<boolean> =>
      releaseIfWaiting({ ...saga, workflowId }, settled, steps.some(isWaiting));
    const mayBeBehind = isIdle(run) && ((isLaterRun && settled.length > 0) || hasWaited);
    if (mayBeBehind && (await release())) return;

    const hasNothingToAwait = !waits && !steps.some((step) => needsOperator(step, field));
    // A run that does nothing, although no call needs an operator, has missed a resolve.
    if (steps.some(({ interventions }) => interventions !== undefined))
      await sendActions(saga, isIdle(run) && hasNothingToAwait);

    // A stuck call's result can reach Postgres, but not Temporal. No operator can then retry it, because it is settled.
    // The row of a compensating saga stays `needs_attention` after that, and a forward-only saga's row does not.
    const mayHaveBeenStuck = saga.status === 'needs_attention' || definition.isForwardOnly === true;
    const mayLackResult = mayHaveBeenStuck && hasNothingToAwait && settled.length > 0;
    const needsSignal = steps.some(hasJustEnded) ? isIdleOrBackingOff(run) : isIdle(run);
    if (mayLackResult && needsSignal && !mayBeBehind) await release();
  };
}
