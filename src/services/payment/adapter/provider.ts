/** What the adapter needs of a payment provider. Amounts are in minor units by ISO 4217, currencies in upper case. */
import type { NextAction } from '../../../domain/payment.ts';
import type { Period } from '../../../util/moment.ts';

export type { NextAction, Period };

export interface NewPayment {
  readonly chargeKey: string;
  readonly orderId: string;
  readonly amount: number;
  readonly currency: string;
  /** With `manual`, confirming only authorizes. */
  readonly capture: 'automatic' | 'manual';
  readonly paymentMethod: string;
  readonly paymentCustomer?: string | undefined;
  readonly returnUrl?: string | undefined;
  readonly description?: string | undefined;
  /** Store it with the payment, and return it. Otherwise a client's key that a restore has lost charges again. */
  readonly keyDigest?: string | undefined;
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
  readonly keyDigest?: string | undefined;
  readonly declineCode?: string | undefined;
  readonly nextAction?: NextAction | undefined;
}

export interface PaymentPage {
  /** The page lists only payments that `create` made. */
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
  /** The refund's key, or undefined for a refund that `refund` did not make. */
  readonly refundKey?: string | undefined;
  readonly amount: number;
  readonly status: 'pending' | 'succeeded' | 'failed';
  readonly failureCode?: string | undefined;
  /** Why it is pending, such as `insufficient_funds`. Use `requires_action` for one that the bank has returned. */
  readonly pendingReason?: string | undefined;
  readonly createdAt?: Date | undefined;
}

export interface Dispute {
  readonly id: string;
  /** One of Stripe's statuses, such as `needs_response`, `won` or `lost`. */
  readonly status: string;
  readonly amount: number;
  readonly reason: string;
  /** When each of the payment's disputes took its money from the balance, in ISO 8601. `audit --movements` shows it. */
  readonly withdrawals?: { readonly disputeId: string; readonly createdAt: string }[];
}

/** Says that a payment's refunds or dispute have changed, or that it has settled. */
export interface ProviderEvent {
  readonly id: string;
  readonly paymentId: string;
  /** Whether it only says that the payment was paid, authorized, declined or canceled. */
  readonly isPayment: boolean;
  /** When it happened, by the provider's clock. The next poll begins shortly before the newest one. */
  readonly createdAt?: Date | undefined;
}

export interface EventQuery {
  readonly since: Date;
  /** False if no payment is open, so that the events of payments may be left out. */
  readonly withPayments: boolean;
}

export interface EventPage {
  readonly events: readonly ProviderEvent[];
  readonly next?: string | undefined;
}

/** The current totals of one of the provider's payments. */
export type ProviderTotals = {
  readonly paymentId: string;
  /** Null for a payment that another program made. */
  readonly orderId: string | null;
  readonly currency: string;
  readonly createdAt: Date;
  readonly amountCharged: number;
  /** The refunds that have succeeded. */
  readonly amountRefunded: number;
  /** The refunds that are pending. */
  readonly amountPending: number;
  readonly dispute: Dispute | null;
};

export interface ProviderTotalsPage {
  readonly payments: readonly ProviderTotals[];
  readonly next?: string | undefined;
}

/** Something that the shop's account or key cannot do. */
export interface Finding {
  readonly feature: 'account' | 'payments' | 'refunds' | 'disputes' | 'events';
  readonly problem: string;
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
  /**
   * A payment's dispute, which is also read before a refund. Undefined if it has none, or if the key may not read disputes.
   * Return a closed dispute too. Otherwise its last status counts, and an open one rules out refunds permanently.
   * `doctor` fails for a live provider without this method. If your provider has no disputes, return undefined.
   */
  dispute?(id: string): Promise<Dispute | undefined>;
  /**
   * The events since a time, in any order. Undefined if the key may not read them. Without this method, nothing polls
   * for refunds and disputes at the provider.
   */
  events?(query: EventQuery, cursor?: string): Promise<EventPage | undefined>;
  /** The id of the payment that a refund, a dispute or a charge belongs to. */
  paymentOf?(objectId: string): Promise<string | undefined>;
  /** All payments of the account that were created in a period. It may take up to a minute. */
  totals?(period: Period, cursor?: string): Promise<ProviderTotalsPage>;
  /**
   * The payments of one charge, and those with this `keyDigest`. Undefined if the account has no search. It may miss a
   * payment only while a repeated `create` under the same key still returns that payment.
   */
  search?(chargeKey: string, keyDigest?: string): Promise<readonly ProviderPayment[] | undefined>;
  /** What the account or the key cannot do, for `doctor`. It must move no money. */
  diagnose?(): Promise<readonly Finding[]>;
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

/** The provider did nothing because of the shop's own account or key. The call alerts and is retried. */
export class AccountFault extends Error {
  override readonly name: string = 'AccountFault';
  /** Whether the provider replayed it from the idempotency key. That proves that no call under the key took effect. */
  readonly isReplay: boolean;
  /** Whether the key is at fault. `diagnose` tests the key directly, so such a fault is not stored for `doctor`. */
  readonly isAboutKey: boolean;

  constructor(message: string, { isReplay = false, isAboutKey = false } = {}) {
    super(message);
    this.isAboutKey = isAboutKey;
    this.isReplay = isReplay;
  }
}

/** The outcome is unknown, and a repeat under the same idempotency key would only get this response again. */
export class KeySpent extends Error {
  override readonly name: string = 'KeySpent';
}
