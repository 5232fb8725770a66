/**
 * One attempt to buy: a key, a cart and a payment method. It is saved before it is sent, and kept until the outcome is
 * known. A double click, a reload and the return from the bank all send the same attempt, and so get the same order.
 */
const OUTCOMES = ['confirmed', 'cancelled', 'failed', 'rejected'];
const KEEP_MS = 60 * 60_000;

export const savedAttempt = () => JSON.parse(sessionStorage.getItem('attempt'));

/** How the last attempt ended, with its cart. It is kept so that a reload shows it again. */
export const savedOutcome = () => JSON.parse(sessionStorage.getItem('outcome'));
export const forgetOutcome = () => sessionStorage.removeItem('outcome');

export function beginAttempt(cart, paymentMethod) {
  const attempt = { key: crypto.randomUUID(), cart, paymentMethod, begunAt: Date.now() };
  sessionStorage.setItem('attempt', JSON.stringify(attempt));
}

/**
 * The bank may send the customer back in a new tab, which takes over the attempt that this browser made.
 * Never look an order up by the ID in a URL, because it may be another customer's.
 */
export function resumeAttempt(orderId) {
  const attempt = localStorage.getItem(`attempt:${orderId}`);
  if (attempt && !savedAttempt()) sessionStorage.setItem('attempt', attempt);
}

/** An attempt has a key that can cancel its order, so the browser keeps it no longer than a visit to the bank can take. */
export function forgetOldAttempts() {
  for (const [name, text] of Object.entries(localStorage)) {
    if (name.startsWith('attempt:') && Date.now() - JSON.parse(text).begunAt > KEEP_MS)
      localStorage.removeItem(name);
  }
}

/** Returns the server's result, or an `error` that says why there is none. Without a body, it sends a GET. */
export async function send(path, body) {
  try {
    const response = await fetch(path, {
      method: body ? 'POST' : 'GET',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify(body),
      signal: AbortSignal.timeout(30_000),
    });
    if (!response.ok) return { error: `The server responded with error ${response.status}.` };
    return await response.json();
  } catch {
    return { error: 'The server could not be reached.' };
  }
}

let latestCall = 0;

/** Repeats the saved attempt, and returns its outcome. A later call takes over, and this one then returns undefined. */
export async function finish(onWait) {
  const attempt = savedAttempt();
  const call = ++latestCall;
  for (let round = 0; attempt && call === latestCall; round++) {
    const result = await send('/api/checkout', attempt);
    if (call !== latestCall) break;
    if (OUTCOMES.includes(result.status)) {
      sessionStorage.setItem('outcome', JSON.stringify({ ...result, cart: attempt.cart }));
      sessionStorage.removeItem('attempt');
      return savedOutcome();
    }
    if (result.nextAction)
      localStorage.setItem(`attempt:${result.orderId}`, JSON.stringify(attempt));
    onWait(result);
    await pause(round);
  }
  return undefined;
}

/** Grows from 1 to 30 seconds. Each poll of a pending payment is a read at Stripe, which limits them. */
export const pause = (round) =>
  new Promise((resolve) => setTimeout(resolve, Math.min(1000 * 1.25 ** round, 30_000)));
