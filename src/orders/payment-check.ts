import type { Order } from '../domain/order.js';
import type { Config } from '../platform/config.js';
import { readCharge } from '../platform/downstream/charges.js';
import type { WaitSweep } from '../saga/client/index.js';
import { keyOf } from '../workflows/order-saga.js';

/** The feed of changes wakes the orders. These reads cover a feed that is incomplete, as with a key that cannot read events. */
const BESIDE_FEED = { maxPerSecond: 5 };

/** Reads pending payments in place of their workflows. If the service cannot find a charge, the workflow asks. */
export function paymentCheck({ payment, payments }: Config): WaitSweep<Order> | undefined {
  if (!payments.capabilities.includes('pending')) return undefined;
  return {
    isPending: async ({ tenant, id }) =>
      (await readCharge({ ...payment, tenant }, keyOf(id, 'payment')))?.isPending === true,
    ...(payments.capabilities.includes('changes') && BESIDE_FEED),
  };
}
