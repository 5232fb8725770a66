import { Type } from 'typebox';
import type { Order } from '../../domain/order.ts';
import { NextActionSchema } from '../../orders/order-schema.ts';
import { documentOfRow } from '../../orders/documents.ts';
import { OUTCOME_PROBLEMS } from '../../orders/responses.ts';
import { oneOf, orderId, orNull, sagaId } from '../../orders/schema-parts.ts';
import { isPaymentPending } from '../../orders/steps.ts';
import { PRIVATE_FIELDS } from '../../orders/store/order-rows.ts';
import type { HttpApp } from '../../platform/http/app.ts';
import { readIdempotencyKey } from '../../platform/http/idempotency-key.ts';
import { Problem } from '../../platform/http/problem.ts';
import { rejectCardData } from '../hooks/reject-card-data.ts';
import { component } from '../openapi/components.ts';
import { AFTER_READ, jsonResponse, linksTo, orderResponse } from '../openapi/responses.ts';
import { createDefaultsCheck } from '../orders/order-defaults.ts';
import { orderOf } from '../orders/order-input.ts';
import { exceededLimit, FIELDS_WITH_DEFAULTS } from '../orders/order-limits.ts';
import type { OrderRules } from '../orders/order-limits.ts';
import { API_PROBLEMS, invalid } from '../problems.ts';
import { NoQuery, OrderParams } from '../schemas/common.ts';
import { OrderResponse } from '../schemas/documents.ts';
import { isShopId, requireDistinctSkus } from '../schemas/items.ts';
import { placeOrderBody, PlaceOrderBody } from '../schemas/place-order.ts';
import type { RouteContext } from './context.ts';

// 201 and 202 share a schema, because many generated clients read every success into one type.
const PlacedOrder = component(
  'PlacedOrder',
  Type.Object({
    orderId,
    sagaId,
    status: oneOf(
      ['confirmed', 'processing'],
      '`processing` comes with 202. Read the order to see its progress.',
    ),
    nextAction: Type.Optional(orNull(NextActionSchema)),
  }),
);

/** The problems that an order can end with. */
const OUTCOME_SLUGS = [...new Set(Object.values(OUTCOME_PROBLEMS).map(({ slug }) => slug))];

/** As `admit`, this runs only for a key without a record or an order, and rolls its insert back. */
const rejectAsPaused = (): Promise<never> =>
  Promise.reject(new Problem(API_PROBLEMS['orders-paused'], { headers: { 'retry-after': '120' } }));

/** `POST /orders` and `GET /orders/{orderId}`. */
export function addOrderRoutes(app: HttpApp, context: RouteContext): void {
  const {
    authentication,
    orders,
    readOrder,
    documents,
    payments,
    pauseWatch,
    config: rules,
  } = context;
  const hasDefaults = createDefaultsCheck(rules);
  // Asks early, so that the demo's first order does not depend on the payment service being up.
  app.addHook('onListen', (done) => {
    void hasDefaults();
    done();
  });

  app.post(
    '/orders',
    {
      config: { access: 'tenant', requiresKey: true },
      schema: {
        operationId: 'placeOrder',
        tags: ['orders'],
        summary: 'Place an order',
        description:
          'A retry with the same key and body returns the stored response, byte for byte, with the header `Idempotent-Replayed`. Once that response has expired, the key gets `409 idempotency-key-expired`, and never places another order. `currency`, `items` and `paymentMethod` are required, unless the payment provider is the demo or `ORDER_DEFAULTS` is on. Each SKU may appear once. A value that is a card number is rejected, except in `sku` and `reference`. An optional field that is null counts as absent, and so does empty text in one without a default. Bodies are compared as JSON values. The order of `items` matters, and an omitted field differs from its stated default.',
        querystring: NoQuery,
        body: PlaceOrderBody,
        documentedBody: documentedBody(rules),
        response: {
          201: orderResponse('The order is confirmed.', PlacedOrder, 'confirmed', [
            'Location',
            'Idempotent-Replayed?',
            'Preference-Applied?',
          ]),
          202: orderResponse(
            'The order is still open. Read it at `Location`. If the payment is pending, `nextAction` says what the customer must do.',
            PlacedOrder,
            'processing',
            ['Location', 'Retry-After', 'Preference-Applied?'],
          ),
        },
        problems: [
          'card-data-refused',
          'idempotency-key-expired',
          'idempotency-key-taken',
          'request-in-progress',
          'engine-unavailable',
          'orders-paused',
          ...OUTCOME_SLUGS,
        ],
      },
      preValidation: rejectCardData(({ raw }) => readIdempotencyKey(raw), isShopId),
    },
    async (request, reply) => {
      const { body } = request;
      requireDistinctSkus(body.items);
      const detail = await exceededLimit(body, rules, hasDefaults);
      // A client that got an error for an accepted order would place it again under a new key.
      if (detail !== undefined && !(await request.isRepeat(orders))) throw invalid(detail);
      const tenant = authentication.tenantOf(request);
      const inputOf = (id: string): Order => orderOf(body, { orderId: id, tenant }, rules);
      // The key becomes the workflow ID in src/saga/client/start/key.ts. "One order in the source", in
      // INTERNALS.md, follows this call to Temporal, to the services and back.
      return reply.startOnce(orders, inputOf, {
        columns: PRIVATE_FIELDS.toColumns(body),
        ...((await pauseWatch.isPaused()) && { admit: rejectAsPaused }),
        whileWaiting: async (order) => (isPaymentPending(order) ? payments.actionOf(order) : {}),
      });
    },
  );

  app.get(
    '/orders/:orderId',
    {
      config: { access: 'anyone' },
      schema: {
        operationId: 'readOrder',
        tags: ['orders'],
        summary: 'Read an order',
        description:
          'A tenant can read its own orders, and an operator those that its token reaches. `orderId` is `ORD-` and 32 hex digits. Any other value returns 404.',
        params: OrderParams,
        querystring: NoQuery,
        response: {
          200: jsonResponse('The order, with its steps and compensations.', OrderResponse, {
            links: linksTo(AFTER_READ),
          }),
        },
        problems: ['not-found'],
      },
    },
    async (request) => {
      const row = await readOrder(request, request.params.orderId);
      const document = documentOfRow(documents, row);
      const isOwner = authentication.operatorOf(request) === undefined;
      const mustAct = isOwner && isPaymentPending(document);
      return mustAct ? { ...document, ...(await payments.actionOf(row)) } : document;
    },
  );
}

function documentedBody({ maxAmount, orderDefaults }: OrderRules): object {
  const body = placeOrderBody(maxAmount);
  return orderDefaults === false
    ? { ...body, required: [...body.required, ...FIELDS_WITH_DEFAULTS] }
    : body;
}
