/** A stored webhook is resent unchanged, so it may lack fields. These functions add them after the others. */
import type { Order, Refund } from './schemas.ts';

const withDefaults = <T extends object>(sent: T, defaults: Partial<T>): T => ({
  ...sent,
  ...Object.fromEntries(Object.entries(defaults).filter(([name]) => !(name in sent))),
});

export const completeOrder = (order: Order): Order =>
  withDefaults(order, {
    attention: order.status === 'needs_attention' ? ['compensation-stuck'] : [],
    returnable: order.status === 'confirmed' ? order.items : [],
    tenant: '',
    reference: null,
    description: null,
    metadata: {},
    amountRefunded: 0,
    dispute: null,
    paymentId: null,
    nextAction: null,
    failure: null,
    cancelRequest: null,
  });

export const completeRefund = (refund: Refund): Refund =>
  withDefaults(refund, {
    userId: null,
    reference: null,
    metadata: {},
    origin: 'api',
    pendingReason: null,
    items: [],
  });
