/**
 * The dated movements of an order's money. Each is booked when the order first knew of it, so no later event changes it.
 * A refund that is pending in January and succeeds in February belongs to February.
 */
import { amountDisputed, rulesOutRefunds } from '../../dispute.ts';
import type { DisputeWithdrawal, OrderDispute } from '../../payment-contract.ts';
import { isKnownCharged, paymentStepOf } from '../../payment-steps.ts';
import { promisedOutside } from '../allocation/outside-payments.ts';
import { wasRefunded } from '../facts/older-data.ts';
import { amountCapturedOf } from '../facts/order-facts.ts';
import type { OrderFacts } from '../facts/order-facts.ts';
import { seenAtMs } from '../facts/payment-record.ts';
import type { PaymentRecord } from '../facts/payment-record.ts';
import { earliest, msOf } from './movement.ts';
import type { Booked, EndedRefund, Movement } from './movement.ts';
import { refundMovements } from './refund-movements.ts';

/** The payment's dispute as the order saw it at one time. Its amount is the sum of all that stand. */
export interface DisputeChange extends Pick<OrderDispute, 'id' | 'status' | 'amount'> {
  readonly at: string;
}

export interface ChargedOrder extends OrderFacts {
  /** When it first knew of its charge, if its steps may no longer say so. */
  readonly chargedAt?: Date | undefined;
}

/** @returns oldest first. Those at the provider add up to what the provider has kept of the payment. */
export function movementsOf(
  order: ChargedOrder,
  refunds: readonly EndedRefund[],
  record: PaymentRecord | null,
  disputes: readonly DisputeChange[],
): Movement[] {
  const charge = chargeOf(order, record);
  const outside = promisedOutside(order, refunds, record).map(
    ({ at, amount, ...debt }): Booked => ({
      atMs: Date.parse(at),
      kind: 'outside',
      amount: -amount,
      ...debt,
    }),
  );
  return [
    ...(charge ? [charge] : []),
    ...refundMovements(order, refunds, record, charge?.amount ?? 0),
    ...withWithdrawalTimes(disputeMovements(disputes), record?.view.disputeWithdrawals),
    ...outside,
  ]
    .filter(({ amount }) => amount !== 0)
    .sort((one, other) => one.atMs - other.atMs)
    .map(({ atMs, ...movement }) => ({
      // Temporal's clock may lag. A period that ends before the order was placed would not look at it.
      at: new Date(Math.max(atMs, order.createdAt.getTime())).toISOString(),
      ...movement,
    }));
}

/** A call without a response may have charged. The order learns that from a read, or from its compensation. */
function chargeOf(order: ChargedOrder, record: PaymentRecord | null): Booked | undefined {
  const steps = order.steps ?? [];
  const payment = paymentStepOf(order);
  const call = steps.find(({ name }) => name === 'capture') ?? payment;
  const isDone = order.status === 'confirmed' || isKnownCharged(steps);
  const timeOf = (at: string | undefined): number => msOf(at) ?? order.createdAt.getTime();
  const atMs = earliest(
    seenAtMs(record, 'charge'),
    msOf(order.chargedAt) ?? (isDone ? timeOf(call?.endedAt) : undefined),
    // Some stored partial captures have no time.
    order.partialCapture && (order.chargedAt ?? order.createdAt).getTime(),
    wasRefunded(order) ? timeOf(payment?.compensationEndedAt) : undefined,
  );
  if (atMs === undefined) return undefined;
  const providerId = payment?.details?.['paymentId'];
  return {
    atMs,
    kind: 'charge',
    amount: amountCapturedOf(order, record) ?? order.input.amountMinor,
    ...(typeof providerId === 'string' && { providerId }),
    ...(isDone && call && { callKey: call.key }),
  };
}

/**
 * A dispute takes $10, and a second one makes it $15. If the shop wins the second, $5 comes back under its ID. If it wins
 * the first, the payment still shows the second, so the $10 come back without an ID.
 */
const disputeMovements = (changes: readonly DisputeChange[]): Booked[] =>
  changes.map((change, index) => {
    const before = changes[index - 1];
    const amount = amountDisputed(before) - amountDisputed(change);
    const isReturn = before !== undefined && amount > 0;
    const mayBeAnother =
      before?.id === change.id &&
      [before, change].every(rulesOutRefunds) &&
      changes.slice(0, index).some(({ id }) => id !== change.id);
    return {
      atMs: Date.parse(change.at),
      kind: isReturn ? 'dispute-returned' : 'dispute',
      amount,
      ...(!mayBeAnother && { providerId: (isReturn ? before : change).id }),
    };
  });

/** Dates the first sum that each dispute has taken. A later one under the same ID may be another dispute's. */
const withWithdrawalTimes = (
  movements: readonly Booked[],
  withdrawals: readonly DisputeWithdrawal[] = [],
): Booked[] =>
  movements.map((one) => {
    const first = movements.find(
      (other) => other.providerId === one.providerId && other.amount < 0,
    );
    const withdrawal = withdrawals.find(({ disputeId }) => disputeId === one.providerId);
    return one === first && withdrawal ? { ...one, providerAt: withdrawal.createdAt } : one;
  });
