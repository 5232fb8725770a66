/** When a resolve of money may have `paidOutside`. */
import {
  balanceAt,
  dashboardRefundsLike,
  isOnlyAuthorized,
  isPaidOutside,
  paymentWarning,
  refundUnder,
} from '../../domain/account/index.ts';
import { rulesOutRefunds } from '../../domain/dispute.ts';
import { formatMoney } from '../../domain/money.ts';
import { partialCaptureAdvice } from '../../domain/partial-capture.ts';
import type { RefundDocument } from '../../orders/documents.ts';
import type { PaymentRead } from '../../orders/mirror/payment-updates.ts';
import { partlyPaidWarning } from '../../orders/refund-documents.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import { moneyStepOf, toOwnRefund } from '../../orders/store/refund-rows.ts';
import type { RefundRow } from '../../orders/store/refund-rows.ts';
import { Problem } from '../../platform/http/problem.ts';
import type { Intervention } from '../../saga/model/index.ts';
import { API_PROBLEMS } from '../problems.ts';
import { madeAs } from './resolve-warnings.ts';

export const NO_MONEY = 'This step returns no money.';

const HOLDINGS_UNKNOWN =
  "The payment could not be read, so it is unknown what the provider has charged. Look it up in the provider's dashboard, refund any charge there, and resolve it as returned through the provider.";

/** @throws Problem if there is a reason. */
export function refusePaidOutside({ id: orderId }: OrderRow, reason: string | undefined): void {
  if (reason === undefined) return;
  const detail = `body/paidOutside is refused, and nothing was stored. ${reason}`;
  throw new Problem(API_PROBLEMS['paid-outside-refused'], { detail, fields: { orderId } });
}

/** A repeat of a resolve stores nothing, so it must not seem to have changed which way the money goes. */
export const isAsStored = (stored: Intervention | undefined, paidOutside: boolean): boolean =>
  stored === undefined || isPaidOutside(stored) === paidOutside;

/** Why the money of a stuck compensation cannot be paid outside the provider, if it cannot. */
export function whyNotCompensation({ order, isStale }: PaymentRead): string | undefined {
  if (order.partialCapture) return partialCaptureAdvice(order.partialCapture, false);
  const view = order.payment?.view ?? null;
  const isHeld =
    balanceAt(order, { view, paidOutside: true }) > 0 &&
    (view !== null || !isOnlyAuthorized(order.steps ?? []));
  // What a dispute has left is owed, however the dispute ends.
  const dispute = isHeld ? null : view?.dispute;
  const nothingHeld = isStale ? HOLDINGS_UNKNOWN : 'The provider holds no money of this order.';
  return (
    paymentWarning(view?.providerRefunds ?? [], dispute, order.input.currency) ??
    (isHeld ? undefined : nothingHeld)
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
  // What the provider shows of a held refund is not paid again, so neither a dispute nor a dashboard refund is in the way.
  if (refund.hold) return paymentWarning(sent ? [sent] : [], null, input.currency);
  const related = [...(sent ? [sent] : []), ...dashboardRefundsLike(toOwnRefund(refund), payment)];
  return paymentWarning(related, money.dispute, input.currency);
}

/** The same for a refund that has failed. */
export function whyNotFailedRefund(
  { money }: OrderRow,
  { refundId, amount, currency }: RefundDocument,
): string | undefined {
  const partlyPaid = partlyPaidWarning(money, { refundId, amountMinor: amount, currency });
  if (partlyPaid !== undefined) return partlyPaid;
  if (rulesOutRefunds(money.dispute)) return paymentWarning([], money.dispute, currency);
  return amount > money.remainder
    ? `The refund is of ${formatMoney(amount, currency)}, and only ${formatMoney(money.remainder, currency)} remains to be returned.`
    : undefined;
}
