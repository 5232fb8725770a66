/** Turns the fake Stripe's own records into what the checker judges. Amounts are in yen, which Stripe does not scale. */
import { groupBy, isOfRefund } from './checks/facts.ts';
import type { OpenPayment, PaymentLine, ProviderChanges } from './journal.ts';

type Metadata = Readonly<Record<string, string>>;

export interface IntentRecord {
  readonly id: string;
  readonly status: string;
  readonly amount: number;
  readonly amount_received: number;
  readonly currency: string;
  readonly capture_method: string;
  /** Seconds. */
  readonly created: number;
  readonly metadata: Metadata;
}

export interface RefundRecord {
  readonly id: string;
  readonly payment_intent: string;
  readonly status: string;
  readonly amount: number;
  readonly currency: string;
  readonly created: number;
  /** The hammer's own refunds have `note`. */
  readonly metadata: Metadata;
}

export interface DisputeRecord {
  readonly id: string;
  readonly payment_intent: string;
  readonly status: string;
  readonly amount: number;
  readonly is_charge_refundable: boolean;
}

export interface StripeRecords {
  readonly intents: readonly IntentRecord[];
  readonly refunds: readonly RefundRecord[];
  readonly disputes: readonly DisputeRecord[];
  /** The refunds that have failed after they had succeeded. */
  readonly failedLate: ReadonlySet<string>;
  /** The intents that anybody has tried to confirm. */
  readonly confirmed: ReadonlySet<string>;
}

/** A charge for each intent that has captured money, and a refund for each refund that has succeeded. */
export function ledgerOf({ intents, refunds }: StripeRecords): PaymentLine[] {
  const refundsOf = groupBy(refunds, (refund) => refund.payment_intent);
  return intents
    .filter((intent) => intent.amount_received > 0)
    .flatMap((intent) => {
      const { order_id: orderId = '?', charge_key: key = intent.id } = intent.metadata;
      const charge = { ...lineOf(intent), orderId, key, amount: intent.amount_received };
      const succeeded = (refundsOf.get(intent.id) ?? []).filter(
        ({ status }) => status === 'succeeded',
      );
      return [
        ...(intent.capture_method === 'manual' ? [{ ...charge, kind: 'authorize' as const }] : []),
        { ...charge, kind: 'charge' as const },
        ...succeeded.map((refund) => ({
          ...lineOf(refund),
          kind: 'refund' as const,
          id: refund.id,
          orderId,
          key: keyOf(refund, orderId),
        })),
      ];
    });
}

export function changesOf({
  intents,
  refunds,
  disputes,
  failedLate,
}: StripeRecords): ProviderChanges[] {
  const refundsOf = groupBy(refunds, (refund) => refund.payment_intent);
  const disputeOf = new Map(disputes.map((one) => [one.payment_intent, one]));
  return intents.flatMap(({ id: intentId, metadata: { order_id: orderId = '?' } }) => {
    const own = refundsOf.get(intentId) ?? [];
    const found = disputeOf.get(intentId);
    const dispute = found
      ? {
          id: found.id,
          status: found.status,
          amount: found.amount,
          hasTakenMoney: !found.is_charge_refundable,
        }
      : null;
    const failedRefunds = own
      .filter(({ status }) => status === 'failed')
      .map((one) => ({
        id: one.id,
        key: keyOf(one, orderId),
        amount: one.amount,
        isLate: failedLate.has(one.id),
      }));
    return dispute !== null || failedRefunds.length > 0 ? { orderId, dispute, failedRefunds } : [];
  });
}

/** Holds, intents that can still be paid, and pending refunds. */
export function openPaymentsOf({ intents, refunds, confirmed }: StripeRecords): OpenPayment[] {
  // The response to its create was lost. Nobody has its id or client secret, so nobody can pay it.
  const isOrphan = ({ id, status }: IntentRecord): boolean =>
    status === 'requires_confirmation' && !confirmed.has(id);
  return [
    ...intents.filter(
      (one) => one.status !== 'succeeded' && one.status !== 'canceled' && !isOrphan(one),
    ),
    ...refunds.filter(({ status }) => status === 'pending'),
  ].map(({ id, status, metadata }) => ({
    orderId: metadata['order_id'] ?? '?',
    payment: id,
    state: status,
  }));
}

/**
 * Stripe's timestamps are in seconds. Round up, so that a refund does not seem to precede an
 * earlier release.
 */
function lineOf({ amount, currency, created }: IntentRecord | RefundRecord) {
  return {
    amount,
    currency: currency.toUpperCase(),
    createdAt: new Date(created * 1_000 + 999).toISOString(),
  };
}

/** Stripe never sees the key of a compensation, so any refund that is not named otherwise counts as one. */
function keyOf({ metadata }: RefundRecord, orderId: string): string {
  const key = metadata['refund_key'] ?? '';
  return metadata['note'] ?? (isOfRefund({ key }) ? key : `${orderId}:comp:pay`);
}
