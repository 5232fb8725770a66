/** What the operator of a resolve must know before they pay. */
import {
  balanceAt,
  coversOf,
  dashboardRefundsLike,
  isKnownCharged,
  isLive,
  paymentWarning,
  providerRefundsOf,
  refundUnder,
  restOf,
} from '../../domain/account/index.ts';
import type { Covers, OwnRefund } from '../../domain/account/index.ts';
import { formatMoney } from '../../domain/money.ts';
import { partialCaptureAdvice } from '../../domain/partial-capture.ts';
import type { PaymentRead } from '../../orders/mirror/payment-updates.ts';
import { withoutRefund } from '../../orders/store/order-rows.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import { toOwnRefund } from '../../orders/store/refund-rows.ts';
import type { RefundRow } from '../../orders/store/refund-rows.ts';
import { isFinal } from '../../saga/model/index.ts';

const PAY_IF_RESOLVED =
  'Wait until the step is no longer stuck. If it is then resolved, return that money by other means, unless someone already has.';

const NOT_WHILE_STUCK = 'Pay nothing while the step is stuck, or if the service still pays it.';

const STALE = `The payment could not be read, so look for refunds and disputes at the provider before you pay. If you leave the money to one of them, follow it yourself: the order may count it as paid. ${NOT_WHILE_STUCK}`;

export const HELD_WARNING =
  'The call is held, and the money does not count as refunded yet. The hold of its step says what is still to pay. The resolve takes effect by itself once the provider shows that money.';

/**
 * An attempt in flight can hold a resolve that would otherwise take effect at once, so both warn of the same money.
 *
 * @param refund undefined for the compensation, to which each of the provider's refunds matters.
 */
export function heldWarning({ payment, money, input }: OrderRow, refund?: RefundRow): string {
  const related = refund
    ? [refundUnder(refund.key, payment?.view) ?? []].flat()
    : providerRefundsOf(payment);
  return [HELD_WARNING, paymentWarning(related, money.dispute, input.currency)]
    .filter(Boolean)
    .join(' ');
}

/** @returns the field to add to a resolve's response. */
export function warningField(
  { isStale }: PaymentRead,
  known: string | undefined,
): { readonly warning?: string } {
  const warning = [isStale && STALE, known].filter(Boolean).join(' ');
  return warning === '' ? {} : { warning };
}

/** What an operator must know before they return a compensation's money by other means, if anything. */
export function compensationWarning(order: OrderRow): string | undefined {
  const { payment, input, status, steps, money } = order;
  if (order.partialCapture) return partialCaptureAdvice(order.partialCapture, true);
  if (payment === null) return undefined;
  const { view } = payment;
  const held = status === 'cancelled' ? money.amountKept : balanceAt(order, { view });
  const amount = formatMoney(held, input.currency);
  const rest = `The provider still holds ${amount}. ${status === 'cancelled' ? 'Return that money by other means, unless someone already has.' : PAY_IF_RESOLVED}`;
  const warning = paymentWarning(view.providerRefunds, view.dispute, input.currency);
  if (warning !== undefined) return held > 0 ? `${warning} ${rest}` : warning;
  if (status === 'cancelled') return undefined;
  if (view.providerRefunds.some(isLive))
    return held > 0
      ? `Part of the payment is refunded. ${rest}`
      : 'The provider has refunded the payment. Do not pay it again.';
  return held > 0 && !isKnownCharged(steps ?? [])
    ? `The payment has succeeded, so the provider holds ${amount}. ${PAY_IF_RESOLVED}`
    : undefined;
}

/** The same for a refund whose resolve is stored. It says what the resolve will count as. */
export function refundWarning(
  order: OrderRow,
  refunds: readonly RefundRow[],
  refund: RefundRow,
): string | undefined {
  const asResolved = refunds
    .map(toOwnRefund)
    .map((one) =>
      one.id === refund.id || (one.resolve && one.state === 'stuck')
        ? { ...one, state: 'resolved' }
        : one,
    );
  const covers = coversOf(order, asResolved, order.payment);
  const { linked, parts, byOperator = 0 } = covers.refunds.get(refund.id) ?? {};
  if (linked?.status === 'succeeded') return madeAs(linked.id);
  if (parts && byOperator > 0)
    return `The provider shows a part of this refund, so pay only ${formatMoney(byOperator, order.input.currency)}. ${NOT_WHILE_STUCK}`;
  return (
    paymentWarning(linked ? [linked] : [], order.money.dispute, order.input.currency) ??
    remainderWarning(withoutRefund(order, refunds, refund.id), refund) ??
    sameAmountWarning(order, toOwnRefund(refund), covers)
  );
}

export const madeAs = (id: string): string =>
  `The provider has made this refund as ${id}. Do not pay it again.`;

function remainderWarning({ status, money }: OrderRow, { input }: RefundRow): string | undefined {
  return isFinal(status) && money.remainder < input.amountMinor
    ? `Only ${formatMoney(money.remainder, input.currency)} of the charge remains after the order's other refunds. Check them before you pay. ${NOT_WHILE_STUCK}`
    : undefined;
}

/** Warns about the dashboard refunds of the same amount that the resolve is not linked with. */
function sameAmountWarning(
  { payment }: OrderRow,
  own: OwnRefund,
  covers: Covers,
): string | undefined {
  const all = [...covers.refunds.values()];
  const links = all.map(({ linked }) => linked);
  const ofSameAmount = dashboardRefundsLike(own, payment);
  const free = ofSameAmount.find(
    (one) => isLive(one) && !links.includes(one) && restOf(one, all) > 0,
  );
  if (free !== undefined)
    return `Someone has refunded this amount at the provider as ${free.id}. Pay only if the customer is owed both. ${NOT_WHILE_STUCK}`;
  const last = ofSameAmount.at(-1);
  if (last === undefined) return undefined;
  const fate = isLive(last) ? 'counts for another refund' : 'has failed';
  return `The provider's refund ${last.id} of this amount ${fate}, so this one is still owed. ${PAY_IF_RESOLVED}`;
}
