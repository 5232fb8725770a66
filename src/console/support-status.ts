import { shopNameOf, stateOf } from '../client/order.ts';
import { isAddedStep } from '../domain/added-steps.ts';
import { rulesOutRefunds } from '../domain/dispute.ts';
import type { OrderDocument } from './documents.ts';
import type { Tone } from './order/timeline-entry.ts';

/** An order's state as support staff would tell it to a customer. The most urgent fact wins. */
export function supportStatus(order: OrderDocument): readonly [label: string, tone: Tone] {
  const { status, reason, amount, amountRefunded, dispute, steps } = order;
  if (order.attention.length > 0) return ['Needs an operator', 'bad'];
  if (rulesOutRefunds(dispute) || /^warning_(?!closed)/.test(dispute?.status ?? ''))
    return ['Disputed', 'bad'];
  if (order.hasUnpaidResolve) return ['Refund may be owed', 'bad'];
  if (order.amountByOperator || order.debts?.some(({ next }) => next.do === 'taken-on'))
    return ['Refund left to an operator', 'calm'];
  if (status === 'confirmed') {
    if (amountRefunded === 0) return ['Paid', 'good'];
    return [amountRefunded < amount ? 'Partly refunded' : 'Refunded', 'calm'];
  }
  // An operator's resolve replaces the reason.
  if (reason === 'duplicate-order' || order.failure?.firstOrderId) return ['Duplicate', 'bad'];
  const rejected = steps.find(({ state }) => state === 'refused')?.name;
  if (reason === 'out-of-stock' || rejected === 'inventory') return ['Sold out', 'calm'];
  if (order.failure?.code ?? (rejected && isAddedStep(rejected))) return ['Rejected', 'calm'];
  if (reason === 'payment-declined' || reason === 'capture-declined') return ['Declined', 'calm'];
  if (status === 'cancelled') return ['Cancelled', 'calm'];
  if (status !== 'processing' || order.cancelRequest !== null) return ['Cancelling', 'busy'];
  const waiting = steps.find((step) => stateOf(step) === 'waiting')?.name;
  if (waiting === undefined) return ['Processing', 'busy'];
  return [`Waiting for ${waiting === 'payment' ? 'customer' : shopNameOf(waiting)}`, 'busy'];
}
