import type { FastifyRequest } from 'fastify';
import type { Order } from '../domain/order.js';
import type { Orders } from '../orders/bind-orders.js';
import type { HttpApp } from '../platform/http/app.js';
import { readIdempotencyKey } from '../platform/http/idempotency-key.js';
import { Problem } from '../platform/http/problem.js';
import { PROTOCOL_PROBLEMS } from '../platform/http/protocol-problems.js';
import type { Authentication } from './auth.js';
import type { JsonPath } from './card-data.js';
import { orderDocument } from './order-document.js';
import type { OrderDocuments } from './order-document.js';
import { exceededLimit } from './order-limits.js';
import type { ReadOrder } from './read-order.js';
import { refuseCardData } from './refuse-card-data.js';
import {
  DEFAULT_CURRENCY,
  DEFAULT_ITEMS,
  DEFAULT_PAYMENT_METHOD,
  NoQuery,
  OrderParams,
  PlaceOrderBody,
  placeOrderBody,
} from './schemas.js';

/** A shop makes its own SKUs, and some look like card numbers. */
const IS_SKU = (path: JsonPath): boolean => /^items,\d+,sku$/.test(path.join());

export interface OrderRouteDependencies {
  readonly authentication: Authentication;
  readonly orders: Orders;
  readonly readOrder: ReadOrder;
  readonly documents: OrderDocuments;
  readonly maxAmount: number;
}

/** `POST /orders` and `GET /orders/{orderId}`. */
export function addOrderRoutes(app: HttpApp, dependencies: OrderRouteDependencies): void {
  const { authentication, orders, readOrder, documents, maxAmount } = dependencies;

  app.post(
    '/orders',
    {
      schema: { body: PlaceOrderBody, querystring: NoQuery },
      config: {
        swaggerTransform: ({ schema, url }) => ({
          url,
          schema: { ...schema, body: placeOrderBody(maxAmount) },
        }),
      },
      onRequest: [authentication.requireTenant, requireKey],
      preValidation: refuseCardData(({ raw }) => readIdempotencyKey(raw), IS_SKU),
    },
    async (request, reply) => {
      const { body } = request;
      requireDistinctSkus(body);
      const detail = await exceededLimit(body, maxAmount, orders);
      // A client that got an error for an accepted order would place it again under a new key.
      if (detail !== undefined && !(await request.isRepeat(orders))) throw invalid(detail);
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
  const seen = new Set<string>();
  for (const [index, { sku }] of items.entries()) {
    if (seen.has(sku))
      throw invalid(`body/items/${index}/sku repeats a SKU: add up its quantities.`);
    seen.add(sku);
  }
}

const invalid = (detail: string): Problem =>
  new Problem(PROTOCOL_PROBLEMS['validation-failed'], { detail });

/** Fills in the defaults. The fingerprint is of the body without them. */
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
