/**
 * Reports a 429 as an unknown outcome while Stripe is failing. The retries of waiting orders cause such a 429. As a limit,
 * it would start their deadlines over, and their customers would be charged whenever the fault ends.
 */
import { Limited, Unreadable } from '../adapter/provider-errors.js';
import { Rejected } from '../adapter/provider.js';
import type { Provider } from '../adapter/provider.js';

/** Stripe is failing from this many failures on. A stray 500 must not change the pace of a sale. */
const MIN_FAILURES = 10;

/** A fault has ended if no call has failed for this long. */
const QUIET_MS = 10_000;

export function withOutageDetection(provider: Required<Provider>): Required<Provider> {
  let failures = 0;
  let lastFailureMs = -Infinity;

  const recentFailures = (): number =>
    performance.now() - lastFailureMs < QUIET_MS ? failures : 0;

  function rethrow(error: unknown): never {
    if (!(error instanceof Limited) || recentFailures() < MIN_FAILURES) throw error;
    throw new Error('Stripe keeps failing, and now limits calls.', { cause: error });
  }

  function fail(error: unknown): never {
    if (![Limited, Rejected, Unreadable].some((type) => error instanceof type)) {
      failures = recentFailures() + 1;
      lastFailureMs = performance.now();
    }
    return rethrow(error);
  }

  /** Only a confirm or a capture ends a fault, because a paused account serves reads, and may serve creates. */
  function recover<T>(payment: T): T {
    failures = 0;
    return payment;
  }

  return {
    name: provider.name,
    isLive: provider.isLive,
    confirm: (...args) => provider.confirm(...args).then(recover, fail),
    capture: (...args) => provider.capture(...args).then(recover, fail),
    create: (...args) => provider.create(...args).catch(fail),
    retrieve: (...args) => provider.retrieve(...args).catch(fail),
    cancel: (...args) => provider.cancel(...args).catch(fail),
    list: (...args) => provider.list(...args).catch(fail),
    // A refund can keep failing while payments work, so its errors do not count.
    refund: (...args) => provider.refund(...args).catch(rethrow),
    refunds: (...args) => provider.refunds(...args).catch(fail),
    dispute: (...args) => provider.dispute(...args).catch(fail),
    events: (...args) => provider.events(...args).catch(fail),
    paymentOf: (...args) => provider.paymentOf(...args).catch(fail),
    totals: (...args) => provider.totals(...args).catch(fail),
    search: (...args) => provider.search(...args).catch(fail),
    diagnose: () => provider.diagnose().catch(fail),
  };
}
