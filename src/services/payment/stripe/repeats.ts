/**
 * Repeats calls that meet Stripe's rate limit, because the caller's retry would begin with reads that spend the
 * allowance. A create fails at once, so that new charges give way to other work, and workers learn of the limit. So does
 * a poll of events, because the next one comes soon.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Limited } from '../adapter/provider-errors.ts';
import type { Provider } from '../adapter/provider.ts';

/** Together they stay well below the timeout of a worker's call or read. */
const DELAYS_MS = [250, 250, 500, 500, 1_000];

export function withRepeats(provider: Required<Provider>): Required<Provider> {
  let waitingConfirms = 0;

  /** A new payment would only compete with these confirms, and then need one itself. */
  async function pauseCreates(delayMs: number): Promise<void> {
    waitingConfirms += 1;
    await sleep(delayMs);
    waitingConfirms -= 1;
  }

  return {
    ...provider,
    create: (payment, key) =>
      waitingConfirms === 0
        ? provider.create(payment, key)
        : Promise.reject(new Limited('Earlier payments are waiting for the rate limit.')),
    confirm: (...args) => repeat(() => provider.confirm(...args), pauseCreates),
    capture: (...args) => repeat(() => provider.capture(...args)),
    cancel: (...args) => repeat(() => provider.cancel(...args)),
    refund: (...args) => repeat(() => provider.refund(...args)),
    retrieve: (...args) => repeat(() => provider.retrieve(...args)),
    refunds: (...args) => repeat(() => provider.refunds(...args)),
    dispute: (...args) => repeat(() => provider.dispute(...args)),
    list: (...args) => repeat(() => provider.list(...args)),
  };
}

async function repeat<T>(
  call: () => Promise<T>,
  pause: (delayMs: number) => Promise<void> = sleep,
): Promise<T> {
  for (const delayMs of DELAYS_MS) {
    try {
      return await call();
    } catch (error) {
      if (!(error instanceof Limited)) throw error;
    }
    await pause(delayMs);
  }
  return call();
}
