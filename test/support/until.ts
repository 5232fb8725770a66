/** Below mocha's timeout, whose error would not name the condition. */
const TIMEOUT_MS = 100_000;

/** Most conditions hold at once. Polling then slows down, because it competes with the product for CPU. */
const FIRST_POLL_MS = 20;
const SLOWEST_POLL_MS = 200;

export type Condition = () => Promise<boolean> | boolean;

/** Polls until a condition holds. @param what describes the condition in the error of a timeout. */
export async function until(
  condition: Condition,
  timeoutMs = TIMEOUT_MS,
  what = condition.toString(),
): Promise<void> {
  if (!(await poll(condition, timeoutMs, FIRST_POLL_MS, SLOWEST_POLL_MS)))
    throw new Error(`Timed out after ${timeoutMs} ms waiting until ${what}`);
}

/** Polls at a steady rate until a condition holds. @returns false on timeout. */
export const tryUntil = (condition: Condition, timeoutMs: number, everyMs = 50): Promise<boolean> =>
  poll(condition, timeoutMs, everyMs, everyMs);

async function poll(
  condition: Condition,
  timeoutMs: number,
  firstMs: number,
  slowestMs: number,
): Promise<boolean> {
  const deadline = Date.now() + timeoutMs;
  let waitMs = firstMs;
  while (!(await condition())) {
    if (Date.now() > deadline) return false;
    await new Promise((resolve) => setTimeout(resolve, waitMs));
    waitMs = Math.min(waitMs * 1.25, slowestMs);
  }
  return true;
}
