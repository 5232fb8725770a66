import { REQUEST_HEADERS } from './headers.js';
import { ACTION_STORED, AFTER_RESOLVE, NO_STORE, WITH_BODY, WITH_TOKEN } from './operation.js';
import type { Operation } from './operation.js';
import { atRefund, jsonResponse, problems } from './responses.js';

const refundAction = (
  action: 'retry' | 'resolve',
  summary: string,
  description: string,
): Operation => ({
  operationId: `${action}Refund`,
  tag: 'operators',
  summary,
  description: `${description} Without \`step\`, it acts on the stuck step.`,
  security: ['operator'],
  responses: {
    202: jsonResponse(`${ACTION_STORED} Read the refund for its outcome.`, 'Refund', [NO_STORE]),
    ...problems([
      ...WITH_TOKEN,
      ...WITH_BODY,
      'card-data-refused',
      'forbidden',
      'not-found',
      'refund-not-stuck',
      // An API of dd6131c returns it, during a rolling upgrade.
      'engine-unavailable',
    ]),
  },
});

export const REFUND_OPERATIONS: Readonly<Record<string, Operation>> = {
  'POST /orders/:orderId/refunds': {
    operationId: 'refundOrder',
    tag: 'orders',
    summary: 'Refund a confirmed order',
    description: 'A key belongs to one order and never expires. The order stays `confirmed`.',
    security: ['bearer', 'operator'],
    headers: [REQUEST_HEADERS.IdempotencyKey, REQUEST_HEADERS.Prefer],
    responses: atRefund({
      201: jsonResponse('The refund has succeeded.', 'PlacedRefund', [
        NO_STORE,
        'Location',
        'Idempotent-Replayed?',
        'Preference-Applied?',
      ]),
      202: jsonResponse('The refund is pending. Read it at `Location`.', 'PlacedRefund', [
        NO_STORE,
        'Location',
        'Retry-After',
        'Preference-Applied?',
      ]),
      ...problems([
        ...WITH_TOKEN,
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
      200: jsonResponse('All refunds of the order.', 'RefundList', [NO_STORE]),
      ...problems([...WITH_TOKEN, 'not-found']),
    },
  },
  'GET /orders/:orderId/refunds/:refundId': {
    operationId: 'readRefund',
    tag: 'orders',
    summary: 'Read a refund',
    security: ['bearer', 'operator'],
    responses: {
      200: jsonResponse('The refund.', 'Refund', [NO_STORE]),
      ...problems([...WITH_TOKEN, 'not-found']),
    },
  },
  'GET /refunds/needing-attention': {
    operationId: 'listStuckRefunds',
    tag: 'operators',
    summary: 'List the refunds that need an operator',
    description: 'A tenant sees its own refunds, and an operator sees those of all tenants.',
    security: ['bearer', 'operator'],
    responses: {
      200: jsonResponse('The oldest 100 such refunds.', 'RefundList', [NO_STORE]),
      ...problems(WITH_TOKEN),
    },
  },
  'POST /orders/:orderId/refunds/:refundId/retry': refundAction(
    'retry',
    'Retry a stuck refund now',
    'The call has the same key, so it cannot refund twice.',
  ),
  'POST /orders/:orderId/refunds/:refundId/resolve': refundAction(
    'resolve',
    'Stop the stuck step of a refund, to settle it by other means',
    `${AFTER_RESOLVE} A repeat with the same token and \`why\` never acts on another step.`,
  ),
};
