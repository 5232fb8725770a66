/** The current totals of the account's payments, for `audit`. */
import { setTimeout as sleep } from 'node:timers/promises';
import type Stripe from 'stripe';
import { Unreadable } from '../adapter/provider-errors.ts';
import type { Provider, ProviderRefund, ProviderTotals } from '../adapter/provider.ts';
import { reportedAmount } from './amounts.ts';
import { ifOffered, itemsOf, nextOf, pageAfter, toSeconds } from './lists.ts';
import { isOurs } from './objects.ts';

/** 12.5 reads a second. That is half of a sandbox's rate limit, so checkout keeps the rest. */
const GAP_MS = 80;
const RETRIES = 3;

export function createTotals(
  stripe: Stripe,
  reads: Required<Pick<Provider, 'refunds' | 'dispute'>>,
  fail: (error: unknown) => never,
): NonNullable<Provider['totals']> {
  let nextReadAt = 0;

  async function paced<T>(read: () => Promise<T>): Promise<T> {
    for (let retries = 0; ; retries += 1) {
      const now = performance.now();
      nextReadAt = Math.max(nextReadAt + GAP_MS, now);
      await sleep(nextReadAt - now);
      try {
        return await read();
      } catch (error) {
        if (retries === RETRIES) throw error;
        await sleep(4 * GAP_MS * 2 ** retries);
      }
    }
  }

  /** One unreadable payment must not fail its page. Its charge still has the sum of its refunds. */
  const refundsOf = (paymentId: string): Promise<readonly ProviderRefund[] | undefined> =>
    reads.refunds(paymentId).catch((error: unknown) => {
      if (error instanceof Unreadable) return undefined;
      throw error;
    });

  /** The expanded charge tells which payments need further reads. Another program's payment gets none. */
  async function totalsOf(intent: Stripe.PaymentIntent): Promise<ProviderTotals> {
    const { id: paymentId, latest_charge: latest } = intent;
    const currency = intent.currency.toUpperCase();
    const charge = typeof latest === 'object' ? latest : null;
    const isRead = isOurs(intent) && intent.status === 'succeeded';
    const [refunds, dispute] = await Promise.all([
      isRead && charge?.amount_refunded !== 0 ? paced(() => refundsOf(paymentId)) : undefined,
      isRead && charge?.disputed !== false ? paced(() => reads.dispute(paymentId)) : undefined,
    ]);
    const sum = (wanted: ProviderRefund['status']): number | undefined =>
      refunds?.reduce((total, { status, amount }) => total + (status === wanted ? amount : 0), 0);
    return {
      paymentId,
      orderId: isOurs(intent) ? (intent.metadata['order_id'] ?? null) : null,
      currency,
      createdAt: new Date(intent.created * 1000),
      amountCharged: reportedAmount(intent.amount_received, currency),
      amountRefunded: sum('succeeded') ?? reportedAmount(charge?.amount_refunded ?? 0, currency),
      amountPending: sum('pending') ?? 0,
      dispute: dispute ?? null,
    };
  }

  return async ({ from, to }, cursor) => {
    const created = { gte: toSeconds(from), lte: Math.ceil(to.getTime() / 1000) - 1 };
    const params = { ...pageAfter(cursor), created };
    const expanded = { ...params, expand: ['data.latest_charge'] };
    const page =
      (await paced(() => ifOffered(stripe.paymentIntents.list(expanded), fail))) ??
      (await paced(() => stripe.paymentIntents.list(params).catch(fail)));
    return { payments: await Promise.all(itemsOf(page).map(totalsOf)), next: nextOf(page) };
  };
}
