import { rulesOutRefunds } from '../domain/dispute.js';
import type { OrderDocument } from './documents.js';
import type { Tone } from './order/timeline.js';

/** An order's state as support staff would tell it to a customer. The most urgent fact wins. */
export function supportStatus(order: OrderDocument): readonly [label: string, tone: Tone] {
  const { status, reason, amount, amountRefunded, dispute, steps } = order;
  if (order.attention.length > 0) return ['Needs attention', 'bad'];
  if (rulesOutRefunds(dispute) || /^warning_(?!closed)/.test(dispute?.status ?? ''))
    return ['Disputed', 'bad'];
  if (status === 'confirmed') {
    if (amountRefunded === 0) return ['Paid', 'good'];
    return [amountRefunded < amount ? 'Partly refunded' : 'Refunded', 'calm'];
  }
  // An order has its reason only once it has ended, and an operator's resolve replaces it.
  const rejected = steps.find(({ state }) => state === 'refused')?.name;
  if (reason === 'out-of-stock' || rejected === 'inventory') return ['Sold out', 'calm'];
  if (reason === 'payment-declined' || (reason === null && rejected !== undefined))
    return ['Declined', 'calm'];
  if (status === 'cancelled') return ['Cancelled', 'calm'];
  if (status !== 'processing' || order.cancelRequest !== null) return ['Cancelling', 'busy'];
  const payment = steps.find(({ name }) => name === 'payment');
  const isWaiting = payment?.state === 'running' && payment.waitingSince !== undefined;
  return [isWaiting ? 'Waiting for customer' : 'Processing', 'busy'];
}
