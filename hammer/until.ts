import { setTimeout as sleep } from 'node:timers/promises';

/** Thrown if a condition is not met in time. */
class WaitTimeoutError extends Error {}

/**
 * Waits for a condition.
 *
 * @param what describes the condition, for the error message.
 * @throws WaitTimeoutError
 */
export async function until(
  condition: () => Promise<boolean> | boolean,
  timeoutMs: number,
  what: string,
  everyMs = 50,
): Promise<void> {
  const deadline = Date.now() + timeoutMs;
  while (!(await condition())) {
    if (Date.now() > deadline)
      throw new WaitTimeoutError(`Timed out after ${timeoutMs} ms waiting until ${what}.`);
    await sleep(everyMs);
  }
}

/** Like `until`, but returns false on timeout. */
export async function tryUntil(
  condition: () => Promise<boolean> | boolean,
  timeoutMs: number,
  everyMs = 50,
): Promise<boolean> {
  try {
    await until(condition, timeoutMs, '', everyMs);
    return true;
  } catch (error) {
    if (error instanceof WaitTimeoutError) return false;
    throw error;
  }
}

/** Sleeps, and returns early if the signal aborts. */
export async function pause(ms: number, signal: AbortSignal): Promise<void> {
  await sleep(Math.max(0, ms), undefined, { signal }).catch(() => undefined);
}
