/** What the payment service's routes need. The demo ledger and the provider adapter each implement it. */
import { Type } from 'typebox';
import type { Static } from 'typebox';
import { LARGEST_AMOUNT, ORDER_LIMITS } from '../../domain/limits.ts';
import type {
  ChangesSchema,
  Derived,
  DisputeSchema,
  MoneySchema,
  RefundSchema,
  TotalsPageSchema,
  TotalsSchema,
} from '../../domain/payment-contract.ts';
import type { NextAction } from '../../domain/payment.ts';
import type { Period } from '../../util/moment.ts';
import { OrderId } from '../schemas.ts';

/** Minor units by ISO 4217. */
export const Amount = Type.Integer({ minimum: 1, maximum: LARGEST_AMOUNT });
const text = (maxLength: number) => Type.String({ minLength: 1, maxLength });

/** It is open, because the contract lets a charge have fields that a service does not know. */
export const ChargeRequest = Type.Object({
  orderId: OrderId,
  amount: Amount,
  currency: Type.String({ pattern: '^[A-Z]{3}$' }),
  paymentMethod: text(ORDER_LIMITS.paymentMethodLength),
  paymentCustomer: Type.Optional(text(ORDER_LIMITS.paymentCustomerLength)),
  returnUrl: Type.Optional(text(ORDER_LIMITS.returnUrlLength)),
  /** It is not compared between repeats of a key, because a stored charge lacks it. */
  description: Type.Optional(text(ORDER_LIMITS.descriptionLength)),
});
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

export type ListedRefund = Derived<typeof RefundSchema, { createdAt: Date }>;

export type Dispute = Readonly<Static<typeof DisputeSchema>>;

/** The refunds are oldest first. */
export type ChargeMoney = Derived<typeof MoneySchema, { providerRefunds: readonly ListedRefund[] }>;

export type ChangePage = Derived<typeof ChangesSchema, { changes: readonly ChargeRef[] }>;

export type PaymentTotals = Derived<
  typeof TotalsSchema,
  { createdAt: Date; dispute: Dispute | null }
>;

export type TotalsPage = Derived<typeof TotalsPageSchema, { payments: readonly PaymentTotals[] }>;

export interface ChargeDetails extends Charge, Partial<ChargeMoney> {
  /** `refunded` means compensated. A charge with partial refunds stays `charged`. */
  readonly state: 'pending' | 'authorized' | 'charged' | 'refunded' | 'declined' | 'voided';
  /** What the customer must do while the payment is pending. Never store or log it. */
  readonly nextAction?: NextAction;
  readonly declineCode?: string;
  /** The charge's refunds, if it has any. */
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
  /**
   * Charges the payment, or with `manual` only authorizes. A repeat reports the current state.
   *
   * @param keyDigest stands for the client's idempotency key. It is not compared between repeats.
   */
  charge(
    key: string,
    request: ChargeRequest,
    capture: 'automatic' | 'manual',
    keyDigest?: string,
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
