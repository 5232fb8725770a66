/** What a resolve of money records, when it may have `paidOutside`, and what its operator must know. */
import { rulesOutRefunds } from '../../domain/dispute.js';
import { isLive, lookalikesOf, refundUnder } from '../../domain/money-facts.js';
import { isKnownCharged, isOnlyHeld, paymentWarning } from '../../domain/money-statement.js';
import { formatMoney } from '../../domain/money.js';
import { coversOf, heldAt } from '../../domain/resolve-covers.js';
import { isPaidOutside } from '../../domain/resolve-terms.js';
import type { ResolveTerms } from '../../domain/resolve-terms.js';
import type { RefundDocument } from '../../orders/documents.js';
import type { OrderRow } from '../../orders/store/order-rows.js';
import { moneyStepOf, toOwnRefund } from '../../orders/store/refund-rows.js';
import type { RefundRow } from '../../orders/store/refund-rows.js';
import { Problem } from '../../platform/http/problem.js';
import type { Intervention } from '../../saga/model/index.js';
import { API_PROBLEMS } from '../problems.js';

export const NO_MONEY = 'This step returns no money.';

/** @throws Problem if there is a reason. */
export function refusePaidOutside({ id: orderId }: OrderRow, reason: string | undefined): void {
  if (reason === undefined) return;
  const detail = `body/paidOutside is refused, and nothing was stored. ${reason}`;
  throw new Problem(API_PROBLEMS['paid-outside-refused'], { detail, fields: { orderId } });
}

/** @param isOn whether every process knows terms. @returns the field to add to the resolve. */
export function termsFor(
  order: OrderRow,
  paidOutside: boolean,
  isOn: boolean,
): { readonly terms?: ResolveTerms } {
  if (isOn)
    return { terms: { view: order.payment?.view ?? null, ...(paidOutside && { paidOutside }) } };
  if (paidOutside)
    refusePaidOutside(order, 'It is off until an operator has run "order-saga upgrade".');
  return {};
}

/** A repeat of a resolve stores nothing, so it must not seem to have changed which way the money goes. */
export const isAsStored = (stored: Intervention | undefined, paidOutside: boolean): boolean =>
  stored === undefined || isPaidOutside(stored) === paidOutside;

/** Why the money of a stuck compensation cannot be paid outside the provider, if it cannot. */
export function whyNotCompensation(order: OrderRow): string | undefined {
  const view = order.payment?.view ?? null;
  const isHeld =
    heldAt(order, { view, paidOutside: true }) > 0 &&
    (view !== null || !isOnlyHeld(order.steps ?? []));
  return (
    paymentWarning(view?.providerRefunds ?? [], view?.dispute, order.input.currency) ??
    (isHeld ? undefined : 'The provider holds no money of this order.')
  );
}

/** The same for a stuck refund. */
export function whyNotStuckRefund(
  { payment, input, money }: OrderRow,
  refund: RefundRow,
): string | undefined {
  const sent = refundUnder(refund.key, payment?.view);
  if (sent?.status === 'succeeded') return madeAs(sent.id);
  // Without a view, only the refund's own call says that it is pending.
  if (sent === undefined && moneyStepOf(refund)?.waitingSince !== undefined)
    return 'The refund is pending at the provider. Retry it for its result.';
  const related = [...(sent ? [sent] : []), ...lookalikesOf(toOwnRefund(refund), payment)];
  return paymentWarning(related, money.dispute, input.currency);
}

/** The same for a refund that has failed. */
export function whyNotFailedRefund(
  { money }: OrderRow,
  { amount, currency }: RefundDocument,
): string | undefined {
  if (rulesOutRefunds(money.dispute)) return paymentWarning([], money.dispute, currency);
  return amount > money.remainder
    ? `The refund is of ${formatMoney(amount, currency)}, and only ${formatMoney(money.remainder, currency)} remains to be returned.`
    : undefined;
}

/** What an operator must know before they return a compensation's money by other means, if anything. */
export function compensationWarning(order: OrderRow): string | undefined {
  const { payment, input, status, steps, money } = order;
  if (payment === null) return undefined;
  const { view } = payment;
  const held = status === 'cancelled' ? money.amountKept : heldAt(order, { view });
  const amount = formatMoney(held, input.currency);
  const wait =
    'Wait until the step is no longer stuck. If it is then resolved, return that money by other means.';
  const rest = `The provider still holds ${amount}. ${status === 'cancelled' ? 'Return that money by other means.' : wait}`;
  const warning = paymentWarning(view.providerRefunds, view.dispute, input.currency);
  if (warning !== undefined) return held > 0 ? `${warning} ${rest}` : warning;
  if (status === 'cancelled') return undefined;
  if (view.providerRefunds.some(isLive))
    return held > 0
      ? `Part of the payment is refunded. ${rest}`
      : 'The provider has refunded the payment. Do not pay it again.';
  return held > 0 && !isKnownCharged(steps ?? [])
    ? `The payment has succeeded, so the provider holds ${amount}. ${wait}`
    : undefined;
}

/** The same for a refund whose resolve is stored. It says what the resolve will count as. */
export function refundWarning(
  order: OrderRow,
  refunds: readonly RefundRow[],
  refundId: string,
): string | undefined {
  const asResolved = refunds
    .map(toOwnRefund)
    .map((one) => (one.id === refundId ? { ...one, state: 'resolved' } : one));
  const { linked } = coversOf(order, asResolved, order.payment).refunds.get(refundId) ?? {};
  if (linked?.status === 'succeeded') return madeAs(linked.id);
  return paymentWarning(linked ? [linked] : [], order.money.dispute, order.input.currency);
}

const madeAs = (id: string): string =>
  `The provider has made this refund as ${id}. Do not pay it again.`;
