/** Below mocha's timeout, whose error would not name the condition. */
const TIMEOUT_MS = 100_000;

/** Most conditions hold at once. Polling then slows down, because it competes with the product for CPU. */
const FIRST_POLL_MS = 20;
const SLOWEST_POLL_MS = 200;

export type Condition = () => Promise<boolean> | boolean;

/** Polls until a condition holds. */
export async function until(condition: Condition, timeoutMs = TIMEOUT_MS): Promise<void> {
  const deadline = Date.now() + timeoutMs;
  let waitMs = FIRST_POLL_MS;
  while (!(await condition())) {
    if (Date.now() > deadline) throw new Error(`Timed out waiting for ${condition.toString()}`);
    await new Promise((resolve) => setTimeout(resolve, waitMs));
    waitMs = Math.min(waitMs * 1.25, SLOWEST_POLL_MS);
  }
}
