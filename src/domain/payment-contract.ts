/** What a payment service reports about money, as docs/downstream.md describes it. Its readers and writers derive from this. */
import { Type } from 'typebox';
import type { Static } from 'typebox';
import { REFUND_ORIGINS, REFUND_STATUSES } from './refund.ts';

/** A text of any length. Postgres stores no NUL and no half of a surrogate pair. */
export const Text = Type.String({ minLength: 1, pattern: '^[^\\0\\p{Cs}]*$' });
export const TextOrNull = Type.Union([Text, Type.Null()]);
const StringOrNull = Type.Union([Type.String(), Type.Null()]);
const Amount = Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER });

/** The format alone allows a leap second, which a `Date` cannot hold. */
const Time = Type.String({ format: 'date-time', pattern: '^(?!.*:60)' });

/** A refund that the provider has, whoever made it. */
export const RefundSchema = Type.Object({
  id: Text,
  /** The key of the call that made it. Null for the compensation's refund, and for one made at the provider. */
  refundKey: TextOrNull,
  origin: Type.Enum(REFUND_ORIGINS),
  isCompensation: Type.Boolean(),
  amount: Amount,
  status: Type.Enum(REFUND_STATUSES),
  pendingReason: TextOrNull,
  /** Why a refund that had succeeded is open again, as after the bank has returned it. Its status stays. */
  returnedReason: Type.Optional(TextOrNull),
  failureCode: TextOrNull,
  createdAt: Time,
});

/** When the provider took a dispute's money from the shop's balance. */
const WithdrawalSchema = Type.Object({ disputeId: Text, createdAt: Time });

export const DisputeSchema = Type.Object({
  id: Text,
  /** One of Stripe's, such as `needs_response`, `won` or `lost`. */
  status: Text,
  amount: Amount,
  reason: Text,
  /** Those of all of the payment's disputes, which are reported as one. */
  withdrawals: Type.Optional(Type.Array(WithdrawalSchema)),
});

/** What the capability `changes` adds to `GET /charges/{chargeKey}`. */
export const MoneySchema = Type.Object({
  /** Of two reads, the later one has the higher version, or the same if nothing has changed. */
  version: Type.Integer({ maximum: Number.MAX_SAFE_INTEGER }),
  /** What the provider took from the customer, before refunds. */
  amountCharged: Amount,
  providerRefunds: Type.Array(RefundSchema),
  dispute: Type.Union([Type.Null(), DisputeSchema]),
});

/** A page of `GET /changes`. */
export const ChangesSchema = Type.Object({
  changes: Type.Array(Type.Object({ chargeKey: Text, orderId: Text })),
  /** Where the next call continues, also after an empty page. */
  cursor: Text,
  hasMore: Type.Boolean(),
});

/** The current totals of one of the provider's payments. */
export const TotalsSchema = Type.Object({
  paymentId: Type.String(),
  /** Null for a payment that another program made. */
  orderId: StringOrNull,
  /** Null unless this is the payment that the service has on record for a charge. */
  chargeKey: StringOrNull,
  currency: Type.String({ pattern: '^[A-Z]{3}$' }),
  createdAt: Type.String({ format: 'date-time' }),
  amountCharged: Type.Integer(),
  amountRefunded: Type.Integer(),
  amountPending: Type.Integer(),
  dispute: Type.Union([
    Type.Null(),
    Type.Object({ status: Type.String(), amount: Type.Integer() }),
  ]),
});

/** A page of `GET /provider/payments`. The last one has no cursor. */
export const TotalsPageSchema = Type.Object({
  payments: Type.Array(TotalsSchema),
  cursor: StringOrNull,
});

/** The type of a schema, with some fields added or replaced. */
export type Derived<Schema extends Type.TObject, Fields> = Readonly<
  Omit<Static<Schema>, keyof Fields> & Fields
>;

export type ReportedRefund = Readonly<Omit<Static<typeof RefundSchema>, 'origin'>>;

export type DisputeWithdrawal = Readonly<Static<typeof WithdrawalSchema>>;

export type OrderDispute = Omit<
  Derived<typeof DisputeSchema, { reason: string | null }>,
  'withdrawals'
>;

/** What an order stores of its payment. */
export type PaymentView = Derived<
  typeof MoneySchema,
  {
    state: string;
    providerRefunds: readonly ReportedRefund[];
    dispute: OrderDispute | null;
    /** They are outside `dispute`, because a trigger takes any change of that for a new state. */
    disputeWithdrawals?: readonly DisputeWithdrawal[];
  }
>;
