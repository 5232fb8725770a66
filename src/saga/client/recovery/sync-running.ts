/** Carries out what `nextAction` decides for a run that stays open. Only the reconciler and the wait checks do this. */
import { isDeepStrictEqual } from 'node:util';
import { isSettled, isWaiting, persistentFieldOf, WORKFLOW_NOTE } from '../../common/index.ts';
import type { SagaDefinition, SagaRef, StepRecord } from '../../common/index.ts';
import type { OpenSaga } from '../../postgres/store.ts';
import type { SagaOptions } from '../options.ts';
import type { OutdatedCheck } from '../temporal/outdated-check.ts';
import { lookUp } from '../temporal/runs.ts';
import type { RunningRun } from '../temporal/runs.ts';
import type { Signals } from '../temporal/signals.ts';
import { terminate } from '../temporal/stop.ts';
import { nextAction } from './next-action.ts';
import type { Releasing } from './next-action.ts';
import { NO_WORKFLOW_ERROR, workflowNoteOf } from './stuck-workflow.ts';
import type { HistorySync } from './sync-from-history.ts';

export type RunningSync = ReturnType<typeof createRunningSync>;

export function createRunningSync<Input>(
  definition: SagaDefinition<Input>,
  { client, store, sweep }: SagaOptions<Input>,
  { storeHistoryFacts }: HistorySync,
  { sendActions, releaseRun }: Signals,
  isOutdated: OutdatedCheck,
) {
  const field = persistentFieldOf(definition);
  return { syncRunning, releaseIfWaiting };

  async function syncRunning(row: OpenSaga, workflowId: string, run: RunningRun): Promise<void> {
    const actions = nextAction({
      goal: 'sync',
      row,
      workflowId,
      run,
      isOutdated: await isOutdated(workflowId, run),
      definition,
      hasWaitChecks: sweep !== undefined,
      nowMs: Date.now(),
    });
    for (const action of actions) {
      if (action === 'write note') await writeNote(row, workflowId, run);
      else if (action === 'store history facts') await storeHistoryFacts(row);
      else if (action === 'send actions') await sendActions(row);
      else if (action === 'repeat resolves') await sendActions(row, true);
      // A released run reads the row, and so needs no further signal.
      else if (await releaseIfWaiting({ ...row, workflowId }, row.steps ?? [])) return;
    }
  }

  async function writeNote(row: OpenSaga, workflowId: string, run: RunningRun): Promise<void> {
    const before = { ...NO_WORKFLOW_ERROR, ...row.stepNotes?.[WORKFLOW_NOTE] };
    const note = await workflowNoteOf(client, workflowId, run, before);
    if (isDeepStrictEqual(note, before)) return;
    await store.writeNotes([{ tenant: row.tenant, id: row.id, notes: { [WORKFLOW_NOTE]: note } }]);
  }

  /**
   * Frees a workflow that waits for what its row has settled, as it can after a reset or a lost result.
   *
   * @param steps those of the row, unless the saga has ended.
   * @returns whether it was waiting.
   */
  async function releaseIfWaiting(
    { id, workflowId }: SagaRef,
    steps?: readonly StepRecord[],
  ): Promise<boolean> {
    const settled = steps?.filter((step) => isSettled(step, field)).map(({ name }) => name);
    const run = await lookUp(client, workflowId);
    return act({ goal: 'release', id, hasEnded: steps === undefined, run });

    async function act(known: Releasing): Promise<boolean> {
      const action = nextAction(known);
      switch (action.do) {
        case 'leave':
          return false;
        case 'check version':
          return act({ ...known, isOutdated: await isOutdated(workflowId, action.run) });
        case 'terminate':
          return terminate(client, workflowId, action.run.runId);
        case 'signal':
          return releaseRun(workflowId, action.run.runId, settled, steps?.some(isWaiting));
      }
    }
  }
}
