import type { FastifyRequest } from 'fastify';
import type { Order } from '../domain/order.js';
import type { Orders } from '../orders/bind-orders.js';
import type { HttpApp } from '../platform/http/app.js';
import { readIdempotencyKey } from '../platform/http/idempotency-key.js';
import { Problem } from '../platform/http/problem.js';
import { PROTOCOL_PROBLEMS } from '../platform/http/protocol-problems.js';
import type { Authentication } from './auth.js';
import { orderDocument } from './order-document.js';
import type { OrderDocuments } from './order-document.js';
import type { ReadOrder } from './read-order.js';
import { refuseCardData } from './refuse-card-data.js';
import {
  DEFAULT_CURRENCY,
  DEFAULT_ITEMS,
  DEFAULT_PAYMENT_METHOD,
  NoQuery,
  OrderParams,
  PlaceOrderBody,
} from './schemas.js';

/** A shop makes its own SKUs, and some look like card numbers. */
const IS_SKU = (path: string): boolean => path === '.items[].sku';

export interface OrderRouteDependencies {
  readonly authentication: Authentication;
  readonly orders: Orders;
  readonly readOrder: ReadOrder;
  readonly documents: OrderDocuments;
}

/** `POST /orders` and `GET /orders/{orderId}`. */
export function addOrderRoutes(app: HttpApp, dependencies: OrderRouteDependencies): void {
  const { authentication, orders, readOrder, documents } = dependencies;

  app.post(
    '/orders',
    {
      schema: { body: PlaceOrderBody, querystring: NoQuery },
      onRequest: [authentication.requireTenant, requireKey],
      preValidation: refuseCardData(({ raw }) => readIdempotencyKey(raw), IS_SKU),
    },
    (request, reply) => {
      const { body } = request;
      requireDistinctSkus(body);
      const tenant = authentication.tenantOf(request);
      return reply.startOnce(orders, (id) => orderOf(body, id, tenant), { user_id: body.userId });
    },
  );

  app.get(
    '/orders/:orderId',
    {
      schema: { params: OrderParams, querystring: NoQuery },
      onRequest: authentication.requireAnyone,
    },
    async (request) => orderDocument(documents, await readOrder(request, request.params.orderId)),
  );
}

/** Runs before the body is read. */
// eslint-disable-next-line @typescript-eslint/require-await -- async, so that a throw reaches the error handler
async function requireKey(request: FastifyRequest): Promise<void> {
  readIdempotencyKey(request.raw);
}

function requireDistinctSkus({ items = [] }: PlaceOrderBody): void {
  if (new Set(items.map(({ sku }) => sku)).size === items.length) return;
  throw new Problem(PROTOCOL_PROBLEMS['validation-failed'], {
    detail: 'body/items has a SKU twice: add up its quantities.',
  });
}

/** Fills in the defaults. The fingerprint is of the body as it was sent. */
function orderOf(body: PlaceOrderBody, orderId: string, tenant: string): Order {
  return {
    orderId,
    tenant,
    amountMinor: body.amount,
    currency: body.currency ?? DEFAULT_CURRENCY,
    // A fixed field order, or a service could take a retry for another request.
    items: (body.items ?? DEFAULT_ITEMS).map(({ sku, quantity }) => ({ sku, quantity })),
    paymentMethod: body.paymentMethod ?? DEFAULT_PAYMENT_METHOD,
  };
}
