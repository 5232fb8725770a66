import { OUTCOME_PROBLEMS } from '../../orders/responses.js';
import { REQUEST_HEADERS } from './headers.js';
import {
  ACTION_STORED,
  AFTER_RESOLVE,
  ANY,
  COUNTED,
  NO_STORE,
  WITH_BODY,
  WITH_TOKEN,
} from './operation.js';
import type { Operation } from './operation.js';
import { REFUND_OPERATIONS } from './refund-operations.js';
import {
  emptyResponse,
  eventResponse,
  jsonResponse,
  LINKS_OF_LIST,
  LINKS_OF_ORDER,
  orderResponse,
  problems,
  textResponse,
} from './responses.js';
import { WEBHOOK_OPERATIONS } from './webhook-operations.js';

/** The problems that an order can end with. */
const OUTCOME_SLUGS = [...new Set(Object.values(OUTCOME_PROBLEMS).map(({ slug }) => slug))];

const compensationAction = (
  action: 'retry' | 'resolve',
  summary: string,
  description: string,
): Operation => ({
  operationId: `${action}Undo`,
  tag: 'operators',
  summary,
  description,
  security: ['operator'],
  responses: {
    202: orderResponse(ACTION_STORED, 'AcceptedRequest', 'processing', [NO_STORE]),
    ...problems([
      ...WITH_TOKEN,
      ...WITH_BODY,
      'card-data-refused',
      'forbidden',
      'not-found',
      'undo-not-stuck',
      // An API of dd6131c returns it, during a rolling upgrade.
      'engine-unavailable',
    ]),
  },
});

/** Every route, by its method and its path in the router's syntax. */
export const OPERATIONS: Readonly<Record<string, Operation>> = {
  'POST /orders': {
    operationId: 'placeOrder',
    tag: 'orders',
    summary: 'Place an order',
    description:
      'A retry with the same key and body returns the stored response, byte for byte, with the header `Idempotent-Replayed`. Each SKU may appear once. A value that is a card number is rejected, except in `sku` and `reference`. An optional field that is null counts as absent.',
    security: ['bearer'],
    headers: [REQUEST_HEADERS.IdempotencyKey, REQUEST_HEADERS.Prefer],
    responses: {
      201: orderResponse('The order is confirmed.', 'PlacedOrder', 'confirmed', [
        NO_STORE,
        'Location',
        'Idempotent-Replayed?',
        'Preference-Applied?',
      ]),
      202: orderResponse(
        'The order is still open. Read it at `Location`. If the payment is pending, `nextAction` says what the customer must do.',
        'PlacedOrder',
        'processing',
        [NO_STORE, 'Location', 'Retry-After', 'Preference-Applied?'],
      ),
      ...problems([
        ...WITH_TOKEN,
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
      'A tenant sees its own orders, and an operator sees those of all tenants. The steps of an open order may lag behind its workflow.',
    security: ['bearer', 'operator'],
    responses: {
      200: jsonResponse('A page of orders.', 'OrderList', [NO_STORE], LINKS_OF_LIST),
      ...problems([...WITH_TOKEN, 'forbidden']),
    },
  },

  'GET /orders/:orderId': {
    operationId: 'readOrder',
    tag: 'orders',
    summary: 'Read an order',
    description:
      'A tenant can read its own orders, and an operator can read any order. `orderId` is `ORD-` and 32 hex digits. Any other value returns 404.',
    security: ['bearer', 'operator'],
    responses: {
      200: jsonResponse(
        'The order, with its steps and compensations.',
        'Order',
        [NO_STORE],
        LINKS_OF_ORDER,
      ),
      ...problems([...WITH_TOKEN, 'not-found']),
    },
  },

  'GET /orders/:orderId/events': {
    operationId: 'watchOrder',
    tag: 'orders',
    summary: 'Follow an order until it is final',
    description:
      'Streams server-sent events. Each is an `OrderEvent` whose `data` is the whole order. The stream closes when the order ends, or after five minutes. Reconnect with `Last-Event-ID`.',
    security: ['bearer', 'operator'],
    headers: [REQUEST_HEADERS.LastEventId],
    responses: {
      200: eventResponse('An event with the current order, and another when it changes.', [
        NO_STORE,
      ]),
      204: emptyResponse('You have already received the final state. Do not reconnect.', [
        NO_STORE,
      ]),
      ...problems([...WITH_TOKEN, 'not-found']),
    },
  },

  'POST /orders/:orderId/cancel': {
    operationId: 'cancelOrder',
    tag: 'orders',
    summary: 'Cancel an order',
    description:
      'The order is compensated and ends `cancelled`, unless it is confirmed first. The request is safe to repeat. The body `{"who": …}` is optional.',
    security: ['bearer', 'operator'],
    headers: [REQUEST_HEADERS.IgnoredIdempotencyKey],
    hidesBody: true,
    responses: {
      202: orderResponse(
        'The cancel is accepted. Read the order for its outcome.',
        'AcceptedRequest',
        'processing',
        [NO_STORE, 'Location', 'Retry-After'],
      ),
      ...problems([
        ...WITH_TOKEN,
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

  'POST /orders/:orderId/undo/retry': compensationAction(
    'retry',
    'Retry a stuck compensation now',
    'The step’s `compensationState` must be `stuck`. The order records who asked and why.',
  ),
  'POST /orders/:orderId/undo/resolve': compensationAction(
    'resolve',
    'Stop a stuck compensation, to settle it by other means',
    `${AFTER_RESOLVE} The order records who asked and why.`,
  ),

  ...REFUND_OPERATIONS,
  ...WEBHOOK_OPERATIONS,

  'GET /healthz': {
    operationId: 'readHealth',
    tag: 'server',
    summary: 'Check that the process is running',
    responses: { 200: jsonResponse('The process is running.', 'Health'), ...problems(ANY) },
  },
  'GET /readyz': {
    operationId: 'readReadiness',
    tag: 'server',
    summary: 'Check that the API can process orders',
    responses: {
      200: jsonResponse('All checks passed.', 'Readiness', [NO_STORE]),
      ...problems([...ANY, 'not-ready']),
    },
  },
  'GET /metrics': {
    operationId: 'readMetrics',
    tag: 'server',
    summary: 'Read the metrics of this process',
    description:
      'The metrics are in the Prometheus text format. If `METRICS_TOKEN` is set, send it as a bearer token.',
    responses: {
      200: textResponse('The metrics.', [NO_STORE]),
      ...problems([...ANY, 'unauthorized']),
    },
  },
  'GET /problems/:slug': {
    operationId: 'explainProblem',
    tag: 'server',
    summary: 'Explain a problem type',
    responses: {
      200: jsonResponse('The problem.', 'ProblemType'),
      ...problems([...COUNTED, 'not-found']),
    },
  },
  'GET /openapi.json': {
    operationId: 'readDocument',
    tag: 'server',
    summary: 'Read this OpenAPI document',
    responses: { 200: jsonResponse('The OpenAPI 3.1 document.', 'Document'), ...problems(COUNTED) },
  },
};
