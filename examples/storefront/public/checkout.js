/**
 * One attempt to buy: a key, a cart and a payment method. It is saved before it is sent, and kept until the outcome is
 * known. A double click, a reload, a new tab and the return from the bank all send the same attempt, and so get the same
 * order. All tabs share the bag and the attempt, so none of them can offer a bag that is paid.
 */
const OUTCOMES = ['confirmed', 'cancelled', 'failed', 'rejected'];
const HOUR_MS = 60 * 60_000;

const read = (name) => JSON.parse(localStorage.getItem(name));
const write = (name, value) => localStorage.setItem(name, JSON.stringify(value));

/** A cart has its key from the start, so two tabs that pay for it at the same moment send the same key. */
export const savedBag = () => read('bag') ?? { cart: {} };
export const savedAttempt = () => read('attempt');

/** How the last attempt ended, with its cart. It is kept so that a reload shows it again. */
export const savedOutcome = () => read('outcome');

export function saveCart(cart) {
  write('bag', { key: crypto.randomUUID(), cart });
  localStorage.removeItem('outcome');
}

/** Somebody else may use this browser later. */
export function forgetOldOutcome() {
  if (Date.now() - savedOutcome()?.endedAt > HOUR_MS) localStorage.removeItem('outcome');
}

export function beginAttempt({ key, cart }, paymentMethod) {
  // Since the click, another tab may have begun to pay, or changed the bag.
  if (savedAttempt() || key !== savedBag().key) return;
  write('attempt', { key, cart, paymentMethod, begunAt: Date.now() });
}

function endAttempt({ cart }, result) {
  // A duplicate's bag may be paid, so it must not be offered again.
  if (result.status === 'confirmed' || result.reason === 'duplicate-order')
    localStorage.removeItem('bag');
  // The next attempt needs a new key.
  else saveCart(cart);
  write('outcome', { ...result, cart, endedAt: Date.now() });
  localStorage.removeItem('attempt');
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

/** Repeats the saved attempt until it has ended. Returns false if there is none, or if a later call takes over. */
export async function finish(onWait) {
  const attempt = savedAttempt();
  const call = ++latestCall;
  // Another tab may end it, and begin the next.
  const isCurrent = () => call === latestCall && savedAttempt()?.key === attempt.key;
  for (let round = 0; attempt && isCurrent(); round++) {
    // A visit on another day must not place an order that never reached the server.
    const isOld = Date.now() - attempt.begunAt > HOUR_MS;
    const result = await send('/api/checkout', { ...attempt, isOld });
    if (!isCurrent()) break;
    if (OUTCOMES.includes(result.status)) {
      endAttempt(attempt, result);
      return true;
    }
    onWait(result);
    await pause(round);
  }
  return false;
}

/** Grows from 1 to 30 seconds. Each poll of a pending payment is a read at Stripe, which limits them. */
export const pause = (round) =>
  new Promise((resolve) => setTimeout(resolve, Math.min(1000 * 1.25 ** round, 30_000)));
