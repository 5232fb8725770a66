import type { PaymentView } from '../payment-contract.ts';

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
