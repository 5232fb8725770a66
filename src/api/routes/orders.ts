import type { FastifyRequest } from 'fastify';
import type { Order } from '../../domain/order.js';
import type { Orders } from '../../orders/bind-orders.js';
import { documentOfRow } from '../../orders/documents.js';
import type { TemporalUi } from '../../orders/documents.js';
import type { PaymentUpdates } from '../../orders/payment-updates.js';
import type { HttpApp } from '../../platform/http/app.js';
import { readIdempotencyKey } from '../../platform/http/idempotency-key.js';
import { Problem } from '../../platform/http/problem.js';
import { PROTOCOL_PROBLEMS } from '../../platform/http/protocol-problems.js';
import { isWaiting } from '../../saga/common/index.js';
import type { Authentication } from '../hooks/auth.js';
import type { JsonPath } from '../hooks/card-data.js';
import { exceededLimit, FIELDS_WITH_DEFAULTS } from '../orders/order-limits.js';
import type { OrderRules } from '../orders/order-limits.js';
import type { ReadOrder } from '../orders/read-order.js';
import { refuseCardData } from '../hooks/reject-card-data.js';
import {
  DEFAULT_CURRENCY,
  DEFAULT_ITEMS,
  DEFAULT_PAYMENT_METHOD,
  NoQuery,
  OrderParams,
  PlaceOrderBody,
  placeOrderBody,
} from '../schemas/common.js';

/** A shop makes its own SKUs and order numbers, and some look like card numbers. */
const IS_SHOPS_ID = (path: JsonPath): boolean => /^(?:items,\d+,sku|reference)$/.test(path.join());

export interface OrderRouteDependencies {
  readonly authentication: Authentication;
  readonly orders: Orders;
  readonly readOrder: ReadOrder;
  readonly documents: TemporalUi;
  readonly payments: PaymentUpdates;
  readonly rules: OrderRules;
}

/** `POST /orders` and `GET /orders/{orderId}`. */
export function addOrderRoutes(app: HttpApp, dependencies: OrderRouteDependencies): void {
  const { authentication, orders, readOrder, documents, payments, rules } = dependencies;

  app.post(
    '/orders',
    {
      schema: { body: PlaceOrderBody, querystring: NoQuery },
      config: {
        swaggerTransform: ({ schema, url }) => ({
          url,
          schema: { ...schema, body: documentedBody(rules) },
        }),
      },
      onRequest: [authentication.requireTenant, requireKey],
      preValidation: refuseCardData(({ raw }) => readIdempotencyKey(raw), IS_SHOPS_ID),
    },
    async (request, reply) => {
      const { body } = request;
      requireDistinctSkus(body);
      const detail = await exceededLimit(body, rules, orders);
      // A client that got an error for an accepted order would place it again under a new key.
      if (detail !== undefined && !(await request.isRepeat(orders))) throw invalid(detail);
      const tenant = authentication.tenantOf(request);
      const texts = (await orders.options.isUpgraded?.()) && ({ responseVersion: 2 } as const);
      return reply.startOnce(orders, (id) => ({ ...orderOf(body, id, tenant, rules), ...texts }), {
        columns: { user_id: body.userId, reference: body.reference, metadata: body.metadata },
        whileWaiting: (order) => payments.actionOf(order),
      });
    },
  );

  app.get(
    '/orders/:orderId',
    {
      schema: { params: OrderParams, querystring: NoQuery },
      onRequest: authentication.requireAnyone,
    },
    async (request) => {
      const row = await readOrder(request, request.params.orderId);
      const document = documentOfRow(documents, row);
      const isOwner = authentication.operatorOf(request) === undefined;
      const mustAct = isOwner && document.status === 'processing' && document.steps.some(isWaiting);
      return mustAct ? { ...document, ...(await payments.actionOf(row)) } : document;
    },
  );
}

function documentedBody({ maxAmount, orderDefaults }: OrderRules): object {
  const body = placeOrderBody(maxAmount);
  return orderDefaults ? body : { ...body, required: [...body.required, ...FIELDS_WITH_DEFAULTS] };
}

/** Runs before the body is read. */
// eslint-disable-next-line @typescript-eslint/require-await -- async, so that a throw reaches the error handler
export async function requireKey(request: FastifyRequest): Promise<void> {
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
function orderOf(body: PlaceOrderBody, orderId: string, tenant: string, rules: OrderRules): Order {
  const { paymentCustomer, returnUrl } = body;
  return {
    orderId,
    tenant,
    amountMinor: body.amount,
    currency: body.currency ?? DEFAULT_CURRENCY,
    // A fixed field order, or a service could take a retry for another request.
    items: (body.items ?? DEFAULT_ITEMS).map(({ sku, quantity }) => ({ sku, quantity })),
    paymentMethod: body.paymentMethod ?? DEFAULT_PAYMENT_METHOD,
    ...(paymentCustomer !== undefined && { paymentCustomer }),
    ...(returnUrl !== undefined && { returnUrl }),
    ...(rules.payments.capture === 'manual' && { capture: 'manual' }),
  };
}
