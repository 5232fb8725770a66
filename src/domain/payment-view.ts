/** Reads the payment service's view of one payment. Nothing here knows an order. */
import { amountDisputed } from './dispute.ts';
import { totalOf } from './money.ts';
import type { PaymentView, ReportedRefund } from './payment-contract.ts';

/** What the provider shows of one payment, in minor units. */
export interface Amounts {
  readonly charged: number;
  /** The refunds that have succeeded. */
  readonly refunded: number;
  /** What an open or lost dispute has taken back. */
  readonly disputed: number;
}

/** What the provider has kept so far. Unlike in the account's balance, a pending refund has not left yet. */
export const netOf = ({ charged, refunded, disputed }: Amounts): number =>
  charged - refunded - disputed;

export const amountsOfView = (view: PaymentView): Amounts => ({
  charged: view.amountCharged,
  refunded: totalOf(view.providerRefunds.filter(({ status }) => status === 'succeeded')),
  disputed: amountDisputed(view.dispute),
});

/** Whether someone has made the refund at the provider, such as in Stripe's Dashboard. */
export const isDashboardRefund = ({ refundKey, isCompensation }: ReportedRefund): boolean =>
  refundKey === null && !isCompensation;

export const failureCodeOf = (reported: ReportedRefund | undefined): string | undefined =>
  reported?.status === 'failed' ? (reported.failureCode ?? reported.status) : undefined;

export const refundUnder = (
  key: string,
  view: PaymentView | null | undefined,
): ReportedRefund | undefined => view?.providerRefunds.find(({ refundKey }) => refundKey === key);

export const sameIn = (
  view: PaymentView | null,
  { id }: ReportedRefund,
): ReportedRefund | undefined => view?.providerRefunds.find((one) => one.id === id);

/** Whether nothing has happened to the payment since it was made. */
export const isUntouched = ({ providerRefunds, dispute }: PaymentView): boolean =>
  providerRefunds.length === 0 && dispute === null;

/** A refund that had succeeded and is open again at the provider, as after the customer's bank has returned it. */
export interface ReturnedRefund {
  readonly providerRefundId: string;
  readonly amount: number;
  /** The provider's reason, such as `requires_action`. */
  readonly reason: string;
}

export const returnedRefundsIn = (view: PaymentView | undefined): ReturnedRefund[] =>
  (view?.providerRefunds ?? []).flatMap(({ id, amount, returnedReason: reason }) =>
    reason ? [{ providerRefundId: id, amount, reason }] : [],
  );
