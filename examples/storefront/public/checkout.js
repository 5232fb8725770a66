/**
 * One attempt to buy: a key, a cart, the total that the page showed, and a payment method. It is saved before it is sent,
 * and kept until the outcome is known. A double click, a reload, a new tab and the return from the bank all send the same
 * attempt, and so get the same order. All tabs share the bag and the attempt, so none of them can offer a bag that is paid.
 */
import { tooManyOf } from './failures.js';

const OUTCOMES = ['confirmed', 'cancelled', 'failed', 'rejected'];
const HOUR_MS = 60 * 60_000;
/** The page does not hear of a restock, so it soon lets the customer try again. */
const SHORTAGE_MS = 5 * 60_000;

function read(name) {
  try {
    return JSON.parse(localStorage.getItem(name));
  } catch {
    return null;
  }
}

/** Memory is no substitute for blocked storage: a reload would lose the key, and the customer could pay twice. */
function write(name, value) {
  try {
    localStorage.setItem(name, JSON.stringify(value));
  } catch (cause) {
    throw new Error('We cannot save your bag. Allow this site to store data, and reload.', {
      cause,
    });
  }
}

const isSaved = (name, value) => JSON.stringify(read(name)) === JSON.stringify(value);

/** A bag has its key from the start, so two tabs that pay for it at the same moment send the same key. */
export const savedBag = () => read('bag') ?? { cart: {} };
export const savedAttempt = () => read('attempt');

/** How the last attempt ended, with its cart. It is kept so that a reload shows it again. */
export const savedOutcome = () => read('outcome');

/** By SKU, a quantity that was out of stock. Only the customer changes the bag, so Pay waits until it has fewer. */
export const savedTooMany = () =>
  Object.fromEntries(recentShortages().map(({ sku, tooMany }) => [sku, tooMany]));

const recentShortages = () =>
  (read('shortages') ?? []).filter(({ endedAt }) => Date.now() - endedAt < SHORTAGE_MS);

export function saveCart(cart, key = savedBag().key ?? crypto.randomUUID()) {
  write('bag', { key, cart });
  localStorage.removeItem('outcome');
}

/** Somebody else may use this browser later. */
export function forgetOldOutcome() {
  if (Date.now() - savedOutcome()?.endedAt > HOUR_MS) localStorage.removeItem('outcome');
}

export function beginAttempt({ bag, cart, total }, paymentMethod) {
  // Since the page showed this bag, another tab may have begun to pay, or changed it.
  if (savedAttempt() || !isSaved('bag', bag)) return;
  write('attempt', { key: bag.key, cart, total, paymentMethod, begunAt: Date.now() });
}

function endAttempt({ cart }, result) {
  const outcome = { ...result, cart, endedAt: Date.now() };
  // A duplicate's bag may be paid, so it must not be offered again.
  if (result.status === 'confirmed' || result.reason === 'duplicate-order')
    localStorage.removeItem('bag');
  // Only an order uses up its key. After a rejection, an earlier request with the key may still arrive and be paid.
  else if (result.status !== 'rejected') saveCart(cart, crypto.randomUUID());
  if (result.skus) saveShortage(outcome);
  write('outcome', outcome);
  localStorage.removeItem('attempt');
}

function saveShortage(outcome) {
  const { skus, endedAt } = outcome;
  const shortages = skus.map((sku) => ({ sku, tooMany: tooManyOf(outcome, sku), endedAt }));
  write('shortages', [...recentShortages(), ...shortages]);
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
  const isCurrent = () => call === latestCall && isSaved('attempt', attempt);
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
