import { CancellationScope, condition, isCancellation } from '@temporalio/workflow';

/** Blocks the workflow thread, as a paused machine would. */
export function standStill(forMs: number): Promise<void> {
  return CancellationScope.cancellable(() => {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, forMs);
    return Promise.resolve();
  });
}

/** Waits for a cancel. */
export async function listen(): Promise<string> {
  try {
    await condition(() => false);
  } catch (error) {
    if (!isCancellation(error)) throw error;
  }
  return 'heard';
}
