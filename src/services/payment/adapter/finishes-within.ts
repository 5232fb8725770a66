import { setTimeout as sleep } from 'node:timers/promises';

/** Waits for `work`, which continues after the timeout. @throws its error, if that comes first. */
export function finishesWithin(work: Promise<unknown>, timeoutMs: number): Promise<boolean> {
  return Promise.race([
    work.then(() => true),
    sleep(Math.max(timeoutMs, 0), false, { ref: false }),
  ]);
}
