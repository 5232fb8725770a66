import type { OpenAPIV3_1 } from 'openapi-types';
import { OUTCOME_PROBLEMS } from '../../orders/responses.js';
import { REQUEST_HEADERS } from './components.js';
import {
  answer,
  atRefund,
  emptyAnswer,
  eventAnswer,
  LINKS_OF_LIST,
  LINKS_OF_ORDER,
  orderAnswer,
  problems,
  textAnswer,
} from './responses.js';
import type { Responses } from './responses.js';
import { webhookOperations } from './webhook-operations.js';

/** What the document says of a route beyond the schemas that the route itself is checked by. */
export interface Operation {
  readonly operationId: string;
  readonly tag: 'orders' | 'operators' | 'webhooks' | 'server';
  readonly summary: string;
  readonly description?: string;
  /** Whose token it takes; none where it is left out. */
  readonly security?: readonly ('bearer' | 'operator')[];
  readonly headers?: readonly OpenAPIV3_1.ParameterObject[];
  /** It takes `{}`, which nobody needs to send: many a generated client demands whatever body is in the document. */
  readonly hidesBody?: true;
  readonly responses: Responses;
}

/** How an order may end other than confirmed. */
const OUTCOME_SLUGS = [...new Set(Object.values(OUTCOME_PROBLEMS).map(({ slug }) => slug))];
/** What may happen to a request of any kind. */
const ANY = ['malformed-request', 'request-timeout', 'header-too-large', 'internal-error'];
/** All but probes are counted, and refused by a process that has too much to do. */
const COUNTED = [...ANY, 'rate-limited', 'overloaded'];
const OF_AN_ORDER = [...COUNTED, 'validation-failed', 'unauthorized', 'store-unavailable'];
const WITH_BODY = ['malformed-json', 'body-too-large', 'unsupported-media-type'];

const NO_STORE = 'Cache-Control' as const;

const undo = (action: 'retry' | 'resolve', summary: string, description: string): Operation => ({
  operationId: `${action}Undo`,
  tag: 'operators',
  summary,
  description,
  security: ['operator'],
  responses: {
    202: orderAnswer('The workflow has been told.', 'AcceptedRequest', 'processing', [NO_STORE]),
    ...problems([
      ...OF_AN_ORDER,
      ...WITH_BODY,
      'card-data-refused',
      'forbidden',
      'not-found',
      'undo-not-stuck',
      'engine-unavailable',
    ]),
  },
});

const refundAction = (
  action: 'retry' | 'resolve',
  summary: string,
  description: string,
): Operation => ({
  operationId: `${action}Refund`,
  tag: 'operators',
  summary,
  description,
  security: ['operator'],
  responses: {
    202: answer('The workflow has the signal. This is the refund as it was before.', 'Refund', [
      NO_STORE,
    ]),
    ...problems([
      ...OF_AN_ORDER,
      ...WITH_BODY,
      'card-data-refused',
      'forbidden',
      'not-found',
      'refund-not-stuck',
      'engine-unavailable',
    ]),
  },
});

/** Every route, by its method and its address as the router knows it. */
export const OPERATIONS: Readonly<Record<string, Operation>> = {
  'POST /orders': {
    operationId: 'placeOrder',
    tag: 'orders',
    summary: 'Place an order, once for each key',
    description:
      'The same key with the same body is answered with the first final answer, byte for byte, and the mark `Idempotent-Replayed`. No SKU may come twice; a value that is a card number is rejected, except in `sku` and `reference`. An optional field that is null counts as absent.',
    security: ['bearer'],
    headers: [REQUEST_HEADERS.IdempotencyKey, REQUEST_HEADERS.Prefer],
    responses: {
      201: orderAnswer('The order is confirmed.', 'PlacedOrder', 'confirmed', [
        NO_STORE,
        'Location',
        'Idempotent-Replayed?',
        'Preference-Applied?',
      ]),
      202: orderAnswer(
        'It goes on: read the order. If the payment is pending, `nextAction` says what the customer must do.',
        'PlacedOrder',
        'processing',
        [NO_STORE, 'Location', 'Retry-After', 'Preference-Applied?'],
      ),
      ...problems([
        ...OF_AN_ORDER,
        ...WITH_BODY,
        'idempotency-key-missing',
        'idempotency-key-invalid',
        'card-data-refused',
        'forbidden',
        'idempotency-key-reused',
        'idempotency-key-taken',
        'request-in-progress',
        'engine-unavailable',
        ...OUTCOME_SLUGS,
      ]),
    },
  },

  'GET /orders': {
    operationId: 'listOrders',
    tag: 'orders',
    summary: 'List orders, newest first',
    description:
      'A client’s own orders. An operator sees those of all tenants. The list is read from the rows alone: an open order may be further than it shows.',
    security: ['bearer', 'operator'],
    responses: {
      200: answer('A page of orders.', 'OrderList', [NO_STORE], LINKS_OF_LIST),
      ...problems([...OF_AN_ORDER, 'forbidden']),
    },
  },

  'GET /orders/:orderId': {
    operationId: 'readOrder',
    tag: 'orders',
    summary: 'Read an order',
    description:
      'A client’s own order; any order for an operator. `orderId` is `ORD-` and 32 hex digits; any other text is an unknown order.',
    security: ['bearer', 'operator'],
    responses: {
      200: answer(
        'The order, each of its steps and each undo.',
        'Order',
        [NO_STORE],
        LINKS_OF_ORDER,
      ),
      ...problems([...OF_AN_ORDER, 'not-found']),
    },
  },

  'GET /orders/:orderId/events': {
    operationId: 'watchOrder',
    tag: 'orders',
    summary: 'Follow an order until it is final',
    description:
      'Server-sent events, each an `OrderEvent`, to be read as they come: its `data` is the order as `readOrder` shows it. The stream ends with the order, and after five minutes: come back with `Last-Event-ID`.',
    security: ['bearer', 'operator'],
    headers: [REQUEST_HEADERS.LastEventId],
    responses: {
      200: eventAnswer('The order, again with each change.', [NO_STORE]),
      204: emptyAnswer('The final state was had before: do not come back.', [NO_STORE]),
      ...problems([...OF_AN_ORDER, 'not-found']),
    },
  },

  'POST /orders/:orderId/cancel': {
    operationId: 'cancelOrder',
    tag: 'orders',
    summary: 'Cancel an order',
    description:
      'The order is undone and ends `cancelled`, unless its workflow had ended before. Repeating the request changes nothing. It needs no body, and takes `{"who": …}`.',
    security: ['bearer', 'operator'],
    headers: [REQUEST_HEADERS.IgnoredIdempotencyKey],
    hidesBody: true,
    responses: {
      202: orderAnswer('The request is taken: read the order.', 'AcceptedRequest', 'processing', [
        NO_STORE,
        'Location',
        'Retry-After',
      ]),
      ...problems([
        ...OF_AN_ORDER,
        ...WITH_BODY,
        'card-data-refused',
        // Every token may cancel now. Generated clients have a type for this response, so it stays.
        'forbidden',
        'not-found',
        'order-not-cancellable',
        'engine-unavailable',
      ]),
    },
  },

  'POST /orders/:orderId/undo/retry': undo(
    'retry',
    'Try a stuck undo again at once',
    'For an undo whose `compensationState` is `stuck`. Who asked and why is kept with the order.',
  ),
  'POST /orders/:orderId/undo/resolve': undo(
    'resolve',
    'End a stuck undo that a person then settles by other means',
    'No new call is made; one under way is heard out, and may end the undo as `done`. Pay by other means only once the order shows it as `resolved`. Who said so and why is kept with the order.',
  ),

  'POST /orders/:orderId/refunds': {
    operationId: 'refundOrder',
    tag: 'orders',
    summary: 'Refund a confirmed order, once for each key',
    description: 'A key belongs to one order and never expires. The order stays `confirmed`.',
    security: ['bearer', 'operator'],
    headers: [REQUEST_HEADERS.IdempotencyKey, REQUEST_HEADERS.Prefer],
    responses: atRefund({
      201: answer('The refund has succeeded.', 'PlacedRefund', [
        NO_STORE,
        'Location',
        'Idempotent-Replayed?',
        'Preference-Applied?',
      ]),
      202: answer('It is pending.', 'PlacedRefund', [
        NO_STORE,
        'Location',
        'Retry-After',
        'Preference-Applied?',
      ]),
      ...problems([
        ...OF_AN_ORDER,
        ...WITH_BODY,
        ...['idempotency-key-missing', 'idempotency-key-invalid', 'idempotency-key-reused'],
        ...['card-data-refused', 'not-found', 'request-in-progress', 'engine-unavailable'],
        ...[
          'order-not-refundable',
          'refund-exceeds-charge',
          'refunds-not-supported',
          'refund-failed',
        ],
      ]),
    }),
  },
  'GET /orders/:orderId/refunds': {
    operationId: 'listRefunds',
    tag: 'orders',
    summary: 'List an order’s refunds, oldest first',
    security: ['bearer', 'operator'],
    responses: {
      200: answer('All of them.', 'RefundList', [NO_STORE]),
      ...problems([...OF_AN_ORDER, 'not-found']),
    },
  },
  'GET /orders/:orderId/refunds/:refundId': {
    operationId: 'readRefund',
    tag: 'orders',
    summary: 'Read a refund',
    security: ['bearer', 'operator'],
    responses: {
      200: answer('The refund.', 'Refund', [NO_STORE]),
      ...problems([...OF_AN_ORDER, 'not-found']),
    },
  },
  'GET /refunds/needing-attention': {
    operationId: 'listStuckRefunds',
    tag: 'operators',
    summary: 'List the refunds that need an operator',
    description: 'A client’s own refunds. An operator sees those of all tenants.',
    security: ['bearer', 'operator'],
    responses: {
      200: answer('The oldest 100.', 'RefundList', [NO_STORE]),
      ...problems(OF_AN_ORDER),
    },
  },
  'POST /orders/:orderId/refunds/:refundId/retry': refundAction(
    'retry',
    'Repeat the call of a stuck refund now',
    'The call has the same key, so it cannot refund twice.',
  ),
  'POST /orders/:orderId/refunds/:refundId/resolve': refundAction(
    'resolve',
    'Mark the stuck step of a refund as settled by other means',
    'No new call is made, and the refund ends `succeeded`. A call in flight may still end the step as `done`, so pay by other means only once the step is `resolved`.',
  ),

  ...webhookOperations(OF_AN_ORDER, WITH_BODY),

  'GET /healthz': {
    operationId: 'readHealth',
    tag: 'server',
    summary: 'Whether the process answers',
    responses: { 200: answer('It does.', 'Health'), ...problems(ANY) },
  },
  'GET /readyz': {
    operationId: 'readReadiness',
    tag: 'server',
    summary: 'Whether all that an order needs answers',
    responses: {
      200: answer('It does.', 'Readiness', [NO_STORE]),
      ...problems([...ANY, 'not-ready']),
    },
  },
  'GET /metrics': {
    operationId: 'readMetrics',
    tag: 'server',
    summary: 'What this process counts and measures',
    description:
      'In the text format of Prometheus. Where `METRICS_TOKEN` is set it is demanded as a bearer token.',
    responses: {
      200: textAnswer('The metrics.', [NO_STORE]),
      ...problems([...ANY, 'unauthorized']),
    },
  },
  'GET /problems/:slug': {
    operationId: 'explainProblem',
    tag: 'server',
    summary: 'What a problem means and what to do next',
    responses: {
      200: answer('The problem.', 'ProblemType'),
      ...problems([...COUNTED, 'not-found']),
    },
  },
  'GET /openapi.json': {
    operationId: 'readDocument',
    tag: 'server',
    summary: 'This document',
    responses: { 200: answer('OpenAPI 3.1.', 'Document'), ...problems(COUNTED) },
  },
};
