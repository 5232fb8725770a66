/** What the adapter needs of a payment provider. Amounts are in minor units by ISO 4217, currencies in upper case. */
import type { NextAction } from '../../../domain/payment.js';

export type { NextAction };

export interface NewPayment {
  readonly chargeKey: string;
  readonly orderId: string;
  readonly amount: number;
  readonly currency: string;
  /** With `manual`, confirming only places a hold. */
  readonly capture: 'automatic' | 'manual';
  readonly paymentMethod: string;
  readonly paymentCustomer?: string | undefined;
  readonly returnUrl?: string | undefined;
}

export interface ProviderPayment {
  readonly id: string;
  /**
   * `created` waits to be confirmed, and `pending` for the customer or a bank. `declined` could still be paid by another
   * attempt. Only `paid` and `canceled` are final. A refund does not change `paid`.
   */
  readonly status: 'created' | 'pending' | 'declined' | 'authorized' | 'paid' | 'canceled';
  readonly chargeKey: string;
  readonly orderId: string;
  readonly amount: number;
  readonly currency: string;
  readonly capture: 'automatic' | 'manual';
  readonly declineCode?: string | undefined;
  readonly nextAction?: NextAction | undefined;
}

export interface PaymentPage {
  /** Only payments that `create` made. */
  readonly payments: readonly ProviderPayment[];
  /** When the newest payment on this page was created, by the provider's clock. */
  readonly newest?: Date | undefined;
  /** The cursor of the next page, if there is one. */
  readonly next?: string | undefined;
}

export interface NewRefund {
  readonly refundKey: string;
  readonly orderId: string;
  readonly amount: number;
  readonly currency: string;
}

export interface ProviderRefund {
  readonly id: string;
  /** Undefined for a refund that `refund` did not make. */
  readonly refundKey?: string | undefined;
  readonly amount: number;
  readonly status: 'pending' | 'succeeded' | 'failed';
  readonly failureCode?: string | undefined;
}

/**
 * The provider must guarantee three things:
 * - A payment is paid at most once, and never after it was canceled.
 * - The refunds of a payment never exceed its amount.
 * - A refund that is repeated under its idempotency `key` within 24 hours is made once.
 *
 * Each call must end within seconds. Any error other than `Rejected` leaves the outcome unknown. Its message is logged.
 */
export interface Provider {
  readonly name: string;
  /** Whether real money moves. */
  readonly isLive: boolean;
  /** Creates a payment that moves no money until it is confirmed. It must store `chargeKey` and `orderId`. */
  create(payment: NewPayment, key: string): Promise<ProviderPayment>;
  retrieve(id: string): Promise<ProviderPayment>;
  confirm(id: string, key: string, payment: NewPayment): Promise<ProviderPayment>;
  capture(id: string, key: string): Promise<ProviderPayment>;
  cancel(id: string, key: string): Promise<ProviderPayment>;
  /** The payments created at or after `since`, in any order. */
  list(since: Date, cursor?: string): Promise<PaymentPage>;
  /** It must store `refundKey`. */
  refund(id: string, key: string, refund: NewRefund): Promise<ProviderRefund>;
  /** All refunds of a payment, whoever made them. */
  refunds(id: string): Promise<readonly ProviderRefund[]>;
}

/** The provider definitely did not do what it was asked to. */
export class Rejected extends Error {
  override readonly name: string = 'Rejected';
  /** The decline code or failure code that the order shows. */
  readonly code: string;

  constructor(code: string) {
    super(`The provider rejected the call: ${code}`);
    this.code = code;
  }
}

/** The outcome is unknown, and a repeat under the same idempotency key would only get this response again. */
export class KeySpent extends Error {
  override readonly name: string = 'KeySpent';
}
