import { ApplicationFailure } from '@temporalio/workflow';
import { openSaga } from '../../src/saga/workflow/index.js';

/** Has two steps to undo, and the service of the newer one refuses. @returns what came of it, in turn. */
export async function undoTwo(): Promise<readonly string[]> {
  const seen: string[] = [];
  const saga = openSaga<'older' | 'newer'>();
  saga.undoWith('older', () => {
    seen.push('undid the older');
    return Promise.resolve();
  });
  saga.undoWith('newer', () => Promise.reject(ApplicationFailure.nonRetryable('refused')));
  await saga.undoAll().catch((error: unknown) => seen.push((error as Error).message));
  return seen;
}
