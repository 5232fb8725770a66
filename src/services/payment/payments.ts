/** What the payment service's routes need. The demo ledger and the provider adapter each implement it. */
import { Type } from 'typebox';
import type { Static } from 'typebox';
import { LARGEST_AMOUNT, ORDER_LIMITS } from '../../domain/limits.js';
import type { NextAction } from '../../domain/payment.js';
import { closed, OrderId } from '../schemas.js';

/** Minor units by ISO 4217. */
export const Amount = Type.Integer({ minimum: 1, maximum: LARGEST_AMOUNT });
const text = (maxLength: number) => Type.String({ minLength: 1, maxLength });

export const ChargeRequest = Type.Object(
  {
    orderId: OrderId,
    amount: Amount,
    currency: Type.String({ pattern: '^[A-Z]{3}$' }),
    paymentMethod: text(ORDER_LIMITS.paymentMethodLength),
    paymentCustomer: Type.Optional(text(ORDER_LIMITS.paymentCustomerLength)),
    returnUrl: Type.Optional(text(ORDER_LIMITS.returnUrlLength)),
    /** Not compared between repeats of a key, because a worker leaves it out for an older replica. */
    description: Type.Optional(text(ORDER_LIMITS.descriptionLength)),
  },
  closed,
);
export type ChargeRequest = Readonly<Static<typeof ChargeRequest>>;

/** Names the charge that a capture, a compensation or a refund applies to. */
export interface ChargeRef {
  readonly orderId: string;
  readonly chargeKey: string;
}

export interface Charge extends ChargeRef {
  readonly amount: number;
  readonly currency: string | null;
  readonly createdAt: Date;
  /** The provider's id. The demo ledger has none. */
  readonly paymentId?: string;
}

export interface Refund {
  readonly refundKey: string;
  readonly amount: number;
  readonly status: 'pending' | 'succeeded' | 'failed';
  readonly failureCode?: string;
}

/** A refund that the provider has, whoever made it. */
export interface ListedRefund {
  readonly id: string;
  /** Null for the compensation's refund, and for one that was made at the provider. */
  readonly refundKey: string | null;
  readonly origin: 'api' | 'provider';
  readonly isCompensation: boolean;
  readonly amount: number;
  readonly status: Refund['status'];
  readonly pendingReason: string | null;
  readonly failureCode: string | null;
  readonly createdAt: Date;
}

export interface Dispute {
  readonly id: string;
  /** One of Stripe's statuses, such as `needs_response`, `won` or `lost`. */
  readonly status: string;
  readonly amount: number;
  readonly reason: string;
}

/** What the capability `changes` adds to a charge. */
export interface ChargeMoney {
  /** Of two reads of one charge, the one with the higher version is newer. */
  readonly version: number;
  /** What the provider took from the customer, before refunds. */
  readonly amountCharged: number;
  /** Oldest first. */
  readonly providerRefunds: readonly ListedRefund[];
  readonly dispute: Dispute | null;
}

export interface ChangePage {
  readonly changes: readonly ChargeRef[];
  /** Where the next call continues, also after an empty page. */
  readonly cursor: string;
  readonly hasMore: boolean;
}

/** The current totals of one of the provider's payments. */
export interface PaymentTotals {
  readonly paymentId: string;
  /** Null for a payment that another program made. */
  readonly orderId: string | null;
  /** Null unless this is the payment that the service has on record for a charge. */
  readonly chargeKey: string | null;
  readonly currency: string;
  readonly createdAt: Date;
  readonly amountCharged: number;
  /** The refunds that have succeeded. */
  readonly amountRefunded: number;
  /** The refunds that are pending. */
  readonly amountPending: number;
  readonly dispute: Dispute | null;
}

export interface Period {
  readonly from: Date;
  /** Exclusive. */
  readonly to: Date;
}

export interface TotalsPage {
  readonly payments: readonly PaymentTotals[];
  /** Null on the last page. */
  readonly cursor: string | null;
}

export interface ChargeDetails extends Charge, Partial<ChargeMoney> {
  /** `refunded` means compensated. A charge with partial refunds stays `charged`. */
  readonly state: 'pending' | 'authorized' | 'charged' | 'refunded' | 'declined' | 'voided';
  /** Only while it is pending. Never store or log it. */
  readonly nextAction?: NextAction;
  readonly declineCode?: string;
  /** Absent if there are none. */
  readonly refunds?: readonly Refund[];
}

export interface LedgerEntry {
  readonly kind: 'authorize' | 'charge' | 'refund' | 'void';
  /** The charge's key. A `refund` has the key of the call that made it. */
  readonly key: string;
  readonly orderId: string;
  readonly amount: number;
  readonly currency: string | null;
  readonly createdAt: Date;
}

interface Effect {
  /** Whether this call, and not an earlier one, changed the ledger. */
  readonly isFirst: boolean;
}

/** Each method is safe to repeat and to run concurrently. A rejection is thrown as a `Problem`. */
export interface Payments {
  /** With `manual` it only places a hold. A repeat reports the current state. */
  charge(
    key: string,
    request: ChargeRequest,
    capture: 'automatic' | 'manual',
  ): Promise<Effect & { readonly charge: Charge; readonly isPending: boolean }>;
  capture(key: string, ref: ChargeRef): Promise<Effect & { readonly charge: Charge }>;
  /** Cancels, refunds or blocks the charge, whichever its state needs. */
  compensate(
    key: string,
    ref: ChargeRef,
  ): Promise<Effect & { readonly outcome: string; readonly paymentId?: string }>;
  /** Refunds part of a charge. A repeat reports the current state, and a failed refund is thrown. */
  refund(
    key: string,
    request: ChargeRef & { readonly amount: number },
  ): Promise<Effect & { readonly refund: Refund }>;
  /** The current state, from the provider if there is one. */
  read(chargeKey: string): Promise<ChargeDetails | undefined>;
  /** @returns the newest entries of one order or of all orders, oldest first. */
  entries(orderId: string | undefined): Promise<readonly LedgerEntry[]>;
  /** The charges whose refunds or dispute have changed since `cursor`, that are no longer pending, or that were paid late. */
  changes?(cursor: string | undefined): Promise<ChangePage>;
  /** The charge that a payment, refund or dispute of the provider belongs to. */
  findOwner?(objectId: string): Promise<ChargeRef | undefined>;
  /** The provider's payments that were created in a period, in any order. */
  totals?(period: Period, cursor: string | undefined): Promise<TotalsPage | undefined>;
}
