/** Sorts the refunds in an order's documents by whether their money has reached the customer. */
import type { SagaStatus, StepRecord } from '../../saga/model/index.ts';
import { amountDisputed } from '../dispute.ts';
import { isLive, totalOf } from './money-facts.ts';
import type { OrderDispute } from '../payment-contract.ts';
import type { RefundStatus } from '../refund.ts';

export type Call = Pick<StepRecord, 'name' | 'state' | 'outcomeUnknown' | 'waitingSince'>;

interface RefundCall extends Call {
  readonly interventions?: readonly { readonly action: string; readonly amountLeft?: number }[];
}

export interface RefundedOrder {
  readonly status: SagaStatus;
  readonly amountRefunded?: number;
  readonly amountPending?: number;
  readonly dispute?: OrderDispute | null;
}

export interface RefundMoney {
  readonly status: RefundStatus;
  readonly amount: number;
  readonly pendingReason?: string | null;
  readonly providerRefundId?: string;
  readonly failureCode?: string | null;
  readonly warning?: string;
  readonly steps?: readonly RefundCall[];
}

export type RefundState = Omit<RefundMoney, 'amount'>;

/** What is known to have reached the customer. A confirmed order's `amountRefunded` also counts its resolves. */
export const knownRefunded = (order: RefundedOrder, refunds: readonly RefundMoney[]): number =>
  order.status === 'confirmed'
    ? refundTotals(order, refunds).refunded
    : (order.amountRefunded ?? 0);

/**
 * Splits a confirmed order's refunds by how sure their money is. For example, an order has four refunds:
 *
 * | Refund | What has happened                        | In the order     | In the result |
 * | ------ | ---------------------------------------- | ---------------- | ------------- |
 * | $10    | It has succeeded                         | `amountRefunded` | `refunded`    |
 * | $8     | It is pending at the provider            | `amountPending`  | `pending`     |
 * | $6     | An operator has resolved it              | `amountRefunded` | `byOperator`  |
 * | $4     | It was resolved after its call timed out | `amountRefunded` | `inDoubt`     |
 *
 * So `amountRefunded` is $20, but only $10 is known to have reached the customer.
 */
export function refundTotals(
  order: RefundedOrder,
  refunds: readonly RefundMoney[],
): Readonly<Record<'refunded' | 'pending' | 'byOperator' | 'inDoubt', number>> {
  const { amountRefunded = 0, amountPending: pending = 0 } = order;
  const doubtful = refunds.filter(isInDoubt);
  // A resolve that follows a pending refund counts in `amountPending`.
  const followed = Math.min(pending, totalOf(doubtful.filter(({ warning }) => warning)));
  // The refunds may have been read later than the order.
  const inDoubt = Math.min(amountRefunded, totalOf(doubtful) - followed);
  // With a warning, a resolve follows a pending refund or a dispute, and is not in `amountRefunded`.
  const counted = refunds.filter((one) => isPaid(one) && !isInDoubt(one) && !one.warning);
  const partly = refunds.filter((one) => isPaid(one) && !isInDoubt(one) && amountLeftOf(one));
  const wholly = counted.filter((one) => isLeftToOperator(one) && !partly.includes(one));
  const left = partly.reduce((sum, one) => sum + (amountLeftOf(one) ?? 0), totalOf(wholly));
  const byOperator = Math.min(amountRefunded, left);
  const certain = totalOf(counted.filter((one) => !isLeftToOperator(one)));
  // `amountRefunded` is capped at the charge, so it may not include all that is unsure.
  const refunded = Math.max(
    amountRefunded - inDoubt - byOperator,
    Math.min(amountRefunded, certain),
  );
  const disputed = totalOf(
    refunds.filter((one) => isLeftToOperator(one) && one.warning && !amountLeftOf(one)),
  );
  const beyondDispute = Math.max(0, disputed - amountDisputed(order.dispute));
  return { refunded, pending, byOperator: byOperator + beyondDispute, inDoubt };
}

const callOf = ({ steps }: RefundState): RefundCall | undefined =>
  steps?.find(({ name }) => name === 'refund');

/** What the provider had not paid when a held resolve took effect. Undefined for any other refund. */
export const amountLeftOf = (refund: RefundState): number | undefined =>
  callOf(refund)?.interventions?.findLast(({ action }) => action === 'resolve')?.amountLeft;

/** A refund stays pending while its restock is open, although the money has left. */
function isPaid(refund: RefundMoney): boolean {
  if (refund.status !== 'pending') return refund.status === 'succeeded';
  const state = callOf(refund)?.state;
  return state === 'done' || state === 'resolved';
}

/** Whether the provider shows a refund for it that has not failed. */
const hasProviderRefund = ({ providerRefundId, failureCode }: RefundState): boolean =>
  providerRefundId !== undefined && !failureCode;

export function isStuck(refund: RefundMoney): boolean {
  const call = callOf(refund);
  return call?.state === 'stuck' && call.waitingSince === undefined && !hasProviderRefund(refund);
}

/** Whether a resolve has made the refund an operator's job. The order cannot tell whether they have paid. */
export const isLeftToOperator = (refund: RefundState): boolean =>
  isLive(refund) &&
  callOf(refund)?.state === 'resolved' &&
  !hasProviderRefund(refund) &&
  amountLeftOf(refund) !== 0;

function isInDoubt(refund: RefundMoney): boolean {
  const call = callOf(refund);
  const isAtProvider =
    (hasProviderRefund(refund) && !refund.warning) || amountLeftOf(refund) !== undefined;
  return (
    !isAtProvider && isPaid(refund) && (call?.state === 'unknown' || call?.outcomeUnknown === true)
  );
}
