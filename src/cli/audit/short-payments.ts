/** Finds the orders whose charge the provider's own list does not bear out. The payment service may answer from its database. */
import { mintedAtMs } from '../../domain/order-id.ts';
import { isKnownCharged, paymentStepOf } from '../../domain/payment-steps.ts';
import { detailsOf } from '../../orders/steps.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import type { Period } from '../../util/moment.ts';
import { findingFor } from './finding.ts';
import type { Finding } from './finding.ts';
import type { Read } from './retrying-reader.ts';
import { amountsOfListed, listPayments } from './listed-payments.ts';
import type { Payment } from './listed-payments.ts';

/** The provider's clock may differ from ours. The wider search is made only for a payment that is still missing. */
const MARGINS_MS = [2_000, 600_000];

/**
 * @param orders read before the list, so that the list has every charge that they know of.
 * @param listed the listed payments, by order ID. The payments that were made just outside the listed period are added
 * to it.
 */
export async function shortPayments(
  read: Read,
  orders: readonly OrderRow[],
  listed: Map<string, Payment>,
): Promise<Finding[]> {
  const charged = orders.filter(
    ({ status, steps }) => status === 'confirmed' || isKnownCharged(steps ?? []),
  );
  for (const marginMs of MARGINS_MS) {
    const missing = charged.filter(({ id }) => !listed.has(id));
    const ids = new Set<string | null>(missing.map(({ id }) => id));
    for (const period of joined(missing.map((one) => paymentTimeOf(one, marginMs)))) {
      const isOffered = await listPayments(read, period, (payments) => {
        for (const one of payments) {
          if (ids.has(one.orderId) && one.chargeKey !== null) listed.set(one.orderId ?? '', one);
        }
        return Promise.resolve();
      });
      if (!isOffered) return [];
    }
  }
  return charged.flatMap((order) => judge(order, listed.get(order.id)) ?? []);
}

function judge(order: OrderRow, payment: Payment | undefined): Finding | undefined {
  const {
    status,
    steps,
    input: { amountMinor },
  } = order;
  const { paymentId } = detailsOf(steps ?? []);
  const recorded = `the order ${status === 'confirmed' ? 'is confirmed for' : 'has charged'} ${amountMinor}`;
  if (payment === undefined) {
    const difference = `${recorded}, and the provider does not know its payment, as after a switch from a sandbox or another account`;
    return findingFor(order, paymentId, amountsOfListed(undefined), [difference]);
  }
  if (payment.amountCharged >= amountMinor) return undefined;
  return findingFor(order, paymentId, amountsOfListed(payment), [
    `${recorded}, and the provider has charged ${payment.amountCharged}`,
  ]);
}

/** When the provider can have created an order's payment. */
function paymentTimeOf(order: OrderRow, marginMs: number): Period {
  const { waitingSince, endedAt = order.updatedAt } = paymentStepOf(order) ?? {};
  const times = [order.createdAt, waitingSince ?? endedAt].map((time) => new Date(time).getTime());
  // Some rebuilt rows are stored with the date of the rebuild, but their ID has the order's.
  const mintedMs = mintedAtMs(order.id);
  if (Math.abs(mintedMs - order.createdAt.getTime()) < MAX_REBUILD_MS) times.push(mintedMs);
  return {
    from: new Date(Math.min(...times) - marginMs),
    to: new Date(Math.max(...times) + marginMs),
  };
}

/** Temporal Cloud's longest retention. */
const MAX_REBUILD_MS = 90 * 86_400_000;

/** Joins the periods that overlap, so that no payment is listed twice. */
function joined(periods: readonly Period[]): Period[] {
  const all: Period[] = [];
  for (const next of periods.toSorted((a, b) => a.from.getTime() - b.from.getTime())) {
    const last = all.at(-1);
    if (last === undefined || next.from > last.to) all.push(next);
    else if (next.to > last.to) all[all.length - 1] = { from: last.from, to: next.to };
  }
  return all;
}
