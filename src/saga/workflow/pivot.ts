/** A pivot's call, which a run makes from the step's record alone. So a repair needs none of the user's code. */
import { CancellationScope } from '@temporalio/workflow';
import { pivotIn, pivotResult, refusalOf, stepOf } from '../common/index.ts';
import type { SagaDefinition, SagaStart } from '../common/index.ts';
import { runInTurn } from './forward.ts';
import type { Progress } from './progress.ts';

/**
 * Finishes a pivot that has begun, as the only step of a forward-only saga. It takes over the operators' signals.
 *
 * @returns its result, or the cancel reason if it was refused.
 */
export async function finishPivot(
  saga: SagaDefinition,
  start: SagaStart,
  progress: Progress,
): Promise<{ readonly reason: string | undefined; readonly result: unknown }> {
  const { name = '', pivot: begun } = pivotIn(progress.steps()) ?? {};
  // If both stores have lost the input, this throws, and the call is stuck.
  const step = { ...stepOf(saga, name), input: () => JSON.parse(begun?.input ?? '') as object };
  const forward = { ...saga, isForwardOnly: true, steps: { ...saga.steps, [name]: step } };
  const { reason, result } = await CancellationScope.nonCancellable(() =>
    runInTurn(forward, start, progress, [name]),
  );
  // What the row has stored of the call's end counts.
  const own = reason === undefined ? pivotResult(result).pivot : { reason };
  const pivot = { ...begun, ...own, ...progress.of(name).pivot };
  progress.update(name, { pivot });
  return {
    reason: refusalOf(progress.of(name)),
    result: pivot.result && (JSON.parse(pivot.result) as unknown),
  };
}
