/**
 * One attempt to buy: a key, a cart and a payment method. It is saved before it is sent, and kept until the outcome is
 * known. A double click, a reload and the return from the bank all send the same attempt, and so get the same order.
 */
const POLL_MS = 2000;

export const savedAttempt = () => JSON.parse(sessionStorage.getItem('attempt'));
export const forgetAttempt = () => sessionStorage.removeItem('attempt');

export function beginAttempt(cart, paymentMethod) {
  const attempt = { key: crypto.randomUUID(), cart, paymentMethod };
  sessionStorage.setItem('attempt', JSON.stringify(attempt));
  return attempt;
}

/** Returns the server's result, or the status `unknown` if there is none. */
export async function send(path, attempt) {
  try {
    const response = await fetch(path, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(attempt),
      signal: AbortSignal.timeout(30_000),
    });
    return response.ok ? await response.json() : { status: 'unknown' };
  } catch {
    return { status: 'unknown' };
  }
}

/** Repeats an attempt until its outcome is known. Returns undefined if another click has got that result first. */
export async function finish(attempt, onWait) {
  for (;;) {
    const result = await send('/api/checkout', attempt);
    if (savedAttempt()?.key !== attempt.key) return undefined;
    if (['confirmed', 'cancelled', 'failed', 'rejected'].includes(result.status)) return result;
    await onWait(result);
    await pause();
  }
}

export const pause = (ms = POLL_MS) => new Promise((resolve) => setTimeout(resolve, ms));
