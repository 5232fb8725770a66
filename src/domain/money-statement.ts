import type { SagaStatus, StepRecord } from '../saga/common/index.js';
import { formatMoney } from './money.js';
import type { RefundStatus } from './refund.js';

interface Step extends Pick<StepRecord, 'name' | 'state' | 'compensationState' | 'waitingSince'> {
  /** `refunded` or `voided`. Orders of earlier releases do not have it. */
  readonly compensationOutcome?: string;
}

/** The fields of an order document that say where its money is. */
export interface OrderMoney {
  readonly status: SagaStatus;
  readonly amount: number;
  readonly amountRefunded?: number;
  readonly currency: string;
  readonly steps: readonly Step[];
}

export interface RefundMoney {
  readonly status: RefundStatus;
  readonly amount: number;
}

/** What the forward steps did, before any compensation. */
type Payment = 'charged' | 'authorized' | 'declined' | 'not started' | 'open';

/**
 * Says where an order's money is, such as "Charged $45.00, refunded $10.00" or "Never charged".
 *
 * @param refunds the order's refunds, to mention those that are pending.
 */
export function moneyStatement(order: OrderMoney, refunds: readonly RefundMoney[] = []): string {
  if (order.status === 'confirmed') return ofConfirmed(order, refunds);
  const amount = formatMoney(order.amount, order.currency);
  const step = order.steps.find(({ name }) => name === 'payment');
  const payment = paymentOf(order.steps);

  if (step?.compensationOutcome === 'refunded') return `Refunded ${amount}`;
  if (step?.compensationOutcome === 'voided' || payment === 'declined') return 'Never charged';
  switch (step?.compensationState) {
    case 'done':
      if (payment === 'charged') return `Refunded ${amount}`;
      // Without an outcome, the order does not say whether there was a charge to refund.
      return payment === 'authorized' ? 'Never charged' : 'No charge remains';
    case 'resolved':
      return `${amount} settled by an operator`;
    case 'stuck':
      return `${toReturn(payment, amount)} needs an operator`;
    case 'pending':
    case 'running':
      return `${toReturn(payment, amount)} in progress`;
    default:
  }
  if (payment === 'charged') return `Charged ${amount}`;
  if (payment === 'authorized') return `Authorized ${amount}, not charged yet`;
  // The stored steps of a processing order lag behind its workflow, so "not started" proves nothing yet.
  if (payment === 'not started' && order.status !== 'processing') return 'Never charged';
  if (order.steps.some(({ state }) => state === 'unknown'))
    return `May have been charged ${amount}`;
  const isWaiting = step?.state === 'running' && step.waitingSince !== undefined;
  return `Payment of ${amount} ${isWaiting ? 'pending' : 'in progress'}`;
}

/** The total of the refunds that have reserved their amount and have not ended. */
export const pendingAmount = (refunds: readonly RefundMoney[]): number =>
  refunds.reduce((sum, { status, amount }) => sum + (status === 'pending' ? amount : 0), 0);

function ofConfirmed(order: OrderMoney, refunds: readonly RefundMoney[]): string {
  const { amount, amountRefunded = 0, currency } = order;
  if (amountRefunded === amount) return `Refunded ${formatMoney(amount, currency)}`;
  const pending = pendingAmount(refunds);
  return [
    `Charged ${formatMoney(amount, currency)}`,
    ...(amountRefunded > 0 ? [`refunded ${formatMoney(amountRefunded, currency)}`] : []),
    ...(pending > 0 ? [`refund of ${formatMoney(pending, currency)} pending`] : []),
  ].join(', ');
}

/** With manual capture, the step `payment` only authorizes, and the step `capture` charges. */
function paymentOf(steps: readonly Step[]): Payment {
  const stateOf = (step: string) => steps.find(({ name }) => name === step)?.state;
  const [payment, capture] = [stateOf('payment'), stateOf('capture')];
  if (payment === 'refused') return 'declined';
  if (payment === 'pending') return 'not started';
  if (payment !== 'done') return 'open';
  if (capture === undefined || capture === 'done') return 'charged';
  return capture === 'pending' || capture === 'refused' ? 'authorized' : 'open';
}

function toReturn(payment: Payment, amount: string): string {
  if (payment === 'authorized') return `Authorized ${amount}, release of the hold`;
  return `${payment === 'charged' ? 'Charged' : 'May have been charged'} ${amount}, refund`;
}
