import { isOutdatedInput } from '../../common/index.ts';
import type { SagaOptions } from '../options.ts';
import { inputOf } from './history.ts';
import type { RunningRun } from './runs.ts';

/** Whether a run's input is of an earlier version. No worker can continue such a run, and it answers no query. */
export type OutdatedCheck = (workflowId: string, run: RunningRun) => Promise<boolean>;

export function createOutdatedCheck<Input>({
  client,
  sagaOfOutdatedInput,
}: SagaOptions<Input>): OutdatedCheck {
  /** By run ID. It stops growing, because every new run has its version in its memo. */
  const known = new Map<string, boolean>();
  return async (workflowId, { runId, memo }) => {
    if (sagaOfOutdatedInput === undefined) return false;
    if (memo.inputVersion !== undefined) return isOutdatedInput(memo);
    const isOutdated =
      known.get(runId) ?? isOutdatedInput(await inputOf(client, workflowId, runId));
    known.set(runId, isOutdated);
    return isOutdated;
  };
}
