import { orderWorkflowId } from '../../src/orders/workflow-id.ts';
import { keyedRequestOf } from '../../src/saga/client/start/respond.ts';
import { anInput, anOrder, orderStore } from '../support/orders.ts';
import { A_BODY } from './stack.ts';
import type { ApiStack } from './stack.ts';

/** Stores another order and its record under a purged key, as an older API does. @returns the order's ID. */
export async function storeSecondOrder({ database }: ApiStack, key: string): Promise<string> {
  const tenant = 'tenant-a';
  const request = { method: 'POST', route: '/orders', query: {}, body: A_BODY };
  const order = anOrder({ tenant });
  await orderStore(database.pool).restore(
    { ...anInput(order), workflowId: orderWorkflowId(tenant, key) },
    keyedRequestOf('order-', { tenant, key }, request),
  );
  return order.orderId;
}
