/**
 * Moves a saga off an open run whose input is of an earlier version. A restore or a reset can bring one back at any time.
 * "A run of workflow version 1" in docs/architecture.md has the rule as a table.
 */
import { isFinal, needsOperator, persistentFieldOf } from '../../common/index.js';
import type { SagaDefinition } from '../../common/index.js';
import type { OpenSaga } from '../../postgres/saga-store.js';
import type { SagaOptions } from '../options.js';
import type { Outcomes } from '../outcomes.js';
import { isIdle, replaceRun } from '../temporal/runs.js';
import type { RunningRun } from '../temporal/runs.js';
import { terminate } from '../temporal/stop.js';
import { workflowOptions } from '../temporal/workflow-options.js';
import type { HistorySync } from './sync-from-history.js';

/** `terminated` means that the saga needs a repair now. */
type Migrated = 'running' | 'started' | 'terminated' | 'ended';

export function createOutdatedRuns<Input>(
  definition: SagaDefinition<Input>,
  options: SagaOptions<Input>,
  { readAfterReset }: Outcomes<Input>,
  { storeHistoryFacts }: HistorySync,
) {
  const { client } = options;
  const field = persistentFieldOf(definition);
  return { waitsForOperator, migrate };

  /** A new run would repeat a rejected call that nobody has retried. An operator's signal gives this run a task. */
  async function waitsForOperator(saga: OpenSaga<Input>, run: RunningRun): Promise<boolean> {
    if (!isIdle(run)) return false;
    // The row may come from a backup.
    const { steps = [] } = (await storeHistoryFacts(saga)) ?? {};
    return steps.some((step) => needsOperator(step, field));
  }

  /** @param run the saga's own, and not its repair. */
  async function migrate(saga: OpenSaga<Input>, run: RunningRun): Promise<Migrated> {
    if (await waitsForOperator(saga, run)) return 'running';
    const row = (await readAfterReset(saga)) ?? saga;
    const { workflowId } = saga;
    // A repair reads the closed run's history, which may have a resolve that nobody has stored. A restart would not.
    if (row.decision !== null) {
      if (!(await terminate(client, workflowId, run.runId))) return 'running';
      return isFinal(row.status) ? 'ended' : 'terminated';
    }
    // A cancel that was sent through Temporal alone would end with the run.
    const isCancelled = row.cancelRequestedAt !== null || run.isCancelRequested === true;
    const start = await workflowOptions(definition, options, row, run.memo, { isCancelled });
    return (await replaceRun(client, workflowId, run.runId, start)) ? 'started' : 'running';
  }
}
