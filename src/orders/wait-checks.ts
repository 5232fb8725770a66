/** Reads pending payments and refunds in place of their workflows. If a read finds nothing or fails, the workflow asks. */
import type { Order } from '../domain/order.ts';
import type { Refund } from '../domain/refund.ts';
import type { Config } from '../platform/config/config.ts';
import type { WaitSweep } from '../saga/client/index.ts';
import { stepKeys } from '../saga/model/index.ts';
import { refundSaga } from '../workflows/refund-saga.ts';
import { readPayment } from './read-payment.ts';

/** The feed of changes wakes the workflows. These reads cover a feed that is incomplete, as with a key that cannot read events. */
const BESIDE_FEED = { maxPerSecond: 5 };

export function paymentCheck({ payment, payments }: Config): WaitSweep<Order> | undefined {
  if (!payments.capabilities.includes('pending')) return undefined;
  return {
    isPending: async ({ tenant, id, step }) =>
      step === 'payment' && (await readPayment(payment, { tenant, id }))?.isPending === true,
    ...(payments.capabilities.includes('changes') && BESIDE_FEED),
  };
}

export function refundCheck({ payment, payments }: Config): WaitSweep<Refund> | undefined {
  if (!payments.capabilities.includes('refunds')) return undefined;
  return {
    isPending: async ({ tenant, id, input }) => {
      const charge = await readPayment(payment, { tenant, id: input.orderId });
      return charge?.pendingRefunds.has(stepKeys(refundSaga, id, 'refund').key) === true;
    },
    ...(payments.capabilities.includes('changes') && BESIDE_FEED),
  };
}
