/**
 * Reports a 429 as an unknown outcome while Stripe is failing. The retries of waiting orders cause such a 429. As a limit,
 * it would start their deadlines over, and their customers would be charged whenever the fault ends.
 */
import { Limited, Unreadable } from '../adapter/provider-errors.ts';
import { Rejected } from '../adapter/provider.ts';
import type { NewPayment, Provider, ProviderPayment } from '../adapter/provider.ts';

/** Stripe is failing from this many failures on. A stray 500 must not change the pace of a sale. */
const MIN_FAILURES = 10;

/** So many different payments must be among them. One payment can keep failing by itself, as with `lock_timeout`. */
const MIN_PAYMENTS = 3;

/** A payment counts for this long after its last failure. That outlasts the pause between its retries. */
const PAYMENT_COUNTS_MS = 60_000;

/** A fault has ended if no call has failed for this long. */
const QUIET_MS = 10_000;

export function withOutageDetection(provider: Required<Provider>): Required<Provider> {
  let failures = 0;
  let lastFailureMs = -Infinity;
  /** The payments that have failed most recently, oldest first. One without an id has its charge's key. */
  let failed: readonly { readonly id: string; readonly atMs: number }[] = [];

  const recentFailures = (): number =>
    performance.now() - lastFailureMs < QUIET_MS ? failures : 0;

  const isFailing = (): boolean =>
    recentFailures() >= MIN_FAILURES &&
    failed.filter(({ atMs }) => performance.now() - atMs < PAYMENT_COUNTS_MS).length >=
      MIN_PAYMENTS;

  function rethrow(error: unknown): never {
    if (!(error instanceof Limited) || !isFailing()) throw error;
    throw new Error('Stripe keeps failing, and now limits calls.', { cause: error });
  }

  /** @param id undefined if the call is not about one payment. */
  function fail(error: unknown, id?: string): never {
    if (![Limited, Rejected, Unreadable].some((type) => error instanceof type)) {
      failures = recentFailures() + 1;
      lastFailureMs = performance.now();
      if (failures === 1) failed = [];
      if (id !== undefined)
        failed = [...without(id), { id, atMs: lastFailureMs }].slice(-MIN_PAYMENTS);
    }
    return rethrow(error);
  }

  const without = (id: string): typeof failed => failed.filter((one) => one.id !== id);

  const failOf =
    (id: string) =>
    (error: unknown): never =>
      fail(error, id);

  async function create(request: NewPayment, key: string): Promise<ProviderPayment> {
    const { chargeKey } = request;
    const payment = await provider.create(request, key).catch(failOf(chargeKey));
    // Otherwise a payment that fails again would count twice.
    failed = failed.map((one) => (one.id === chargeKey ? { ...one, id: payment.id } : one));
    return payment;
  }

  /** Only a confirm or a capture ends a fault, because a paused account serves reads, and may serve creates. */
  function recover<T>(payment: T): T {
    failures = 0;
    return payment;
  }

  return {
    name: provider.name,
    isLive: provider.isLive,
    confirm: (id, ...args) => provider.confirm(id, ...args).then(recover, failOf(id)),
    capture: (id, key) => provider.capture(id, key).then(recover, failOf(id)),
    create,
    retrieve: (id) => provider.retrieve(id).catch(failOf(id)),
    cancel: (id, key) => provider.cancel(id, key).catch(failOf(id)),
    list: (...args) => provider.list(...args).catch(fail),
    // A refund can keep failing while payments work, so its errors do not count.
    refund: (...args) => provider.refund(...args).catch(rethrow),
    refunds: (id) => provider.refunds(id).catch(failOf(id)),
    dispute: (id) => provider.dispute(id).catch(failOf(id)),
    events: (...args) => provider.events(...args).catch(fail),
    paymentOf: (...args) => provider.paymentOf(...args).catch(fail),
    totals: (...args) => provider.totals(...args).catch(fail),
    search: (...args) => provider.search(...args).catch(fail),
    diagnose: () => provider.diagnose().catch(fail),
  };
}
