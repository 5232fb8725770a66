import { readOf, withView } from '../../domain/account/index.ts';
import { returnedRefundsIn } from '../../domain/payment-view.ts';
import { withPayment } from '../../orders/store/order-rows.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import { toOwnRefund } from '../../orders/store/refund-rows.ts';
import { isFinal } from '../../saga/model/index.ts';
import type { Evidence } from './evidence.ts';

const FACTS: Readonly<Record<string, (order: OrderRow) => string | number>> = {
  amountRefunded: ({ money }) => money.amountRefunded,
  amountPending: ({ money }) => money.amountPending,
  amountKept: ({ money }) => money.amountKept,
  dispute: ({ money: { dispute } }) =>
    dispute ? `${dispute.status} of ${dispute.amount}` : 'none',
  returnedRefunds: ({ payment }) => returnedRefundsIn(payment?.view).length,
};

/** Whether the order accounts for its payment through a stored view, which `mirrorContradictions` checks. */
export const isMirrored = ({ order, charge }: Evidence): boolean =>
  order.payment !== null && charge.view !== undefined;

/** Compares what an order shows with what it would show after a read of the payment now. */
export function mirrorContradictions({ order, refunds, charge }: Evidence): readonly string[] {
  // While a call is open, the provider is ahead of an order that has never read its payment.
  const isOpen = [order, ...refunds].some(({ status }) => !isFinal(status));
  const isRunning = order.status === 'processing' || order.status === 'compensating';
  if (charge.view === undefined || isRunning || (isOpen && order.payment === null)) return [];
  const view = { ...charge.view, version: Infinity };
  const read = readOf(view, order, refunds.map(toOwnRefund));
  const shown = withPayment(order, refunds, order.payment);
  const current = withPayment(order, refunds, withView(order.payment, read, new Date()));
  return Object.entries(FACTS).flatMap(([name, of]) =>
    of(shown) === of(current)
      ? []
      : [`the order shows ${name} ${of(shown)}, and the payment service ${of(current)}`],
  );
}
