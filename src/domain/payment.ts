import type { RefundStatus } from './refund.js';

/** What the customer must do for a pending payment. It is read on demand, and never stored or logged. */
export type NextAction =
  | { readonly type: 'redirect'; readonly url: string }
  | { readonly type: 'client_secret'; readonly clientSecret: string };

/** A refund that the provider has, whoever made it. */
export interface ReportedRefund {
  readonly id: string;
  /** The key of the call that made it. Null for the compensation's refund, and for one made at the provider. */
  readonly refundKey: string | null;
  readonly isCompensation: boolean;
  readonly amount: number;
  readonly status: RefundStatus;
  readonly pendingReason: string | null;
  readonly failureCode: string | null;
  readonly createdAt: string;
}

export interface OrderDispute {
  readonly id: string;
  /** One of Stripe's, such as `needs_response`, `won` or `lost`. */
  readonly status: string;
  readonly amount: number;
  readonly reason: string | null;
}

/** What a payment service with the capability `changes` says about a payment. */
export interface PaymentView {
  /** Of two reads, the later one has the higher version, or the same if nothing has changed. */
  readonly version: number;
  readonly state: string;
  readonly amountCharged: number;
  readonly providerRefunds: readonly ReportedRefund[];
  readonly dispute: OrderDispute | null;
}
