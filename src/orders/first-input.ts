import type { Order } from '../domain/order.ts';
import type { SagaInstance } from '../saga/internal/index.ts';
import { DEFAULT_PLAN } from './store/plan.ts';

/** Reads a workflow input of version 1, which histories still have. That of a repair names the order's workflow. */
export function sagaOfFirstInput(input: unknown, ownId: string): SagaInstance<Order> {
  const { order, workflowId = ownId } = input as { order: Order; workflowId?: string };
  return { tenant: order.tenant, id: order.orderId, workflowId, input: order, plan: DEFAULT_PLAN };
}
