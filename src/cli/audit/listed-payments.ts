/** The provider's payments of a period. One call lists a hundred, where a read of one charge costs two calls. */
import type { Static } from 'typebox';
import { Compile } from 'typebox/compile';
import { amountDisputed } from '../../domain/dispute.ts';
import { formatMoney } from '../../domain/money.ts';
import { TotalsPageSchema } from '../../domain/payment-contract.ts';
import type { TotalsSchema } from '../../domain/payment-contract.ts';
import { netOf } from '../../domain/payment-view.ts';
import type { Amounts } from '../../domain/payment-view.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import { unreadable } from '../read-from.ts';
import type { Finding } from './finding.ts';
import type { Read } from './retrying-reader.ts';
import type { Period } from './period.ts';

export type Payment = Static<typeof TotalsSchema>;

const Page = Compile(TotalsPageSchema);

/** @returns false if the service offers no such list. */
export async function listPayments(
  read: Read,
  { from, to }: Period,
  onPage: (payments: readonly Payment[]) => Promise<void>,
): Promise<boolean> {
  const query = new URLSearchParams({ from: from.toISOString(), to: to.toISOString() });
  for (;;) {
    const page = await read(`/provider/payments?${query.toString()}`);
    if (page === undefined && !query.has('cursor')) return false;
    if (!Page.Check(page) || (page.cursor !== null && page.cursor === query.get('cursor'))) {
      throw unreadable('payment', '/provider/payments did not return the next page of payments.');
    }
    await onPage(page.payments);
    if (page.cursor === null) return true;
    query.set('cursor', page.cursor);
  }
}

export const amountsOfListed = (payment: Payment | undefined): Amounts => ({
  charged: payment?.amountCharged ?? 0,
  refunded: payment?.amountRefunded ?? 0,
  disputed: amountDisputed(payment?.dispute),
});

/**
 * Judges a payment that no order accounts for. If its money has gone back to the customer, nothing is left to do.
 *
 * @param order the order that the payment names, if there is one.
 */
export function strayFinding(payment: Payment, order: OrderRow | undefined): Finding | undefined {
  const { paymentId, orderId, currency } = payment;
  const amounts = amountsOfListed(payment);
  if (netOf(amounts) <= 0 || (order !== undefined && payment.chargeKey !== null)) return undefined;
  const why =
    orderId === null
      ? 'names no order'
      : order === undefined
        ? `names the order ${orderId}, which does not exist`
        : `names the order ${orderId}, and is not its payment`;
  const differences = [
    `the provider holds ${formatMoney(netOf(amounts), currency)} of a payment that ${why}`,
  ];
  const createdAt = new Date(payment.createdAt);
  return { order: undefined, orderId, paymentId, currency, createdAt, ...amounts, differences };
}
