import type { FastifyRequest } from 'fastify';
import { isOrderId } from '../../domain/order-id.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import type { OrderReader } from '../../orders/store/orders.ts';
import { Problem } from '../../platform/http/problem.ts';
import { PROTOCOL_PROBLEMS } from '../../platform/http/protocol-problems.ts';
import type { Authentication } from '../hooks/auth.ts';

/**
 * Reads an order's row. A tenant can read its own orders, and an operator those that its token reaches.
 *
 * @throws Problem `not-found`, both for an unknown order and for another tenant's.
 */
export type ReadOrder = (request: FastifyRequest, orderId: string) => Promise<OrderRow>;

export function createReadOrder(authentication: Authentication, store: OrderReader): ReadOrder {
  return async (request, orderId) => {
    const tenant = authentication.reachOf(request);
    const read = (): Promise<OrderRow | undefined> =>
      tenant === undefined ? store.readOfAnyTenant(orderId) : store.read(tenant, orderId);
    const row = isOrderId(orderId) ? await read() : undefined;
    if (row === undefined) throw new Problem(PROTOCOL_PROBLEMS['not-found']);
    return row;
  };
}
