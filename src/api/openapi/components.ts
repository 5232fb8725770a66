import { Type } from 'typebox';
import type { TSchema } from 'typebox';
import { ATTENTION_VALUES } from '../../domain/attention.js';
import { OUTCOME_PROBLEMS } from '../../orders/responses.js';
import { SAGA_STATUSES } from '../../saga/common/index.js';
import { REFUND_SCHEMAS } from './refund-components.js';
import { oneOf, orderId, orNull, ref, refundId, sagaId, step, time } from './schema-parts.js';
import { WEBHOOK_SCHEMAS } from './webhook-components.js';

export const EXAMPLE_ORDER_ID = 'ORD-019ade0f6b1c7d20a4e81f0c2b3d4e5f';
export const EXAMPLE_REFUND_ID = 'REF-7d1c0b5e2a9f48c3b6e0d4a1f8c2e957';
export const EXAMPLE_SAGA_ID = 'order-5f0c1a7e9b2d4836a1c0e7f2d3b4a596';

const nextAction = Type.Object(
  {
    type: oneOf(['redirect', 'client_secret'], 'Which of the other two fields is set.'),
    url: Type.Optional(Type.String({ description: 'The page to send the customer to.' })),
    clientSecret: Type.Optional(
      Type.String({
        description: 'Pass this to the provider’s browser library, such as Stripe.js.',
      }),
    ),
  },
  {
    description: 'What the customer must do for a pending payment. Only the owning tenant gets it.',
  },
);

const order = Type.Object({
  orderId,
  sagaId,
  tenant: Type.String(),
  status: oneOf(SAGA_STATUSES, '`confirmed` and `cancelled` are final.'),
  // Not an enum, so that a new value does not break generated clients.
  attention: Type.Array(Type.String({ examples: [...ATTENTION_VALUES] }), {
    description:
      'Why the order needs an operator. It is empty for a healthy order. `overdue` means that the order or one of its refunds is open past all its deadlines. Later releases may add values.',
  }),
  userId: orNull(Type.String({ description: 'Null if the order was rebuilt from Temporal.' })),
  reference: orNull(Type.String()),
  metadata: Type.Unsafe({ type: 'object', additionalProperties: { type: 'string' } }),
  amount: Type.Integer({ minimum: 1, format: 'int64', description: 'Minor units.' }),
  amountRefunded: Type.Integer({
    minimum: 0,
    format: 'int64',
    description:
      'The sum of the refunds whose step `refund` is `done` or `resolved` and has not failed since, or the amount that the compensation refunded.',
  }),
  currency: Type.String({ description: 'ISO 4217.' }),
  paymentId: orNull(Type.String({ description: 'The provider’s id of the payment.' })),
  nextAction: orNull(nextAction),
  failure: orNull(
    Type.Object({
      declineCode: Type.Optional(Type.String()),
      skus: Type.Optional(
        Type.Array(Type.String(), { description: 'The unavailable SKUs, at most 100.' }),
      ),
    }),
  ),
  cancelRequest: orNull(
    Type.Object({
      at: time('When a cancel was first requested.'),
      operator: Type.Optional(Type.String()),
      who: Type.Optional(Type.String()),
    }),
  ),
  items: Type.Array(Type.Object({ sku: Type.String(), quantity: Type.Integer({ minimum: 1 }) })),
  steps: Type.Array(step),
  reason: orNull(
    Type.String({
      description:
        'Why the order was cancelled, or null if it was not. Later releases may add reasons.',
      examples: Object.keys(OUTCOME_PROBLEMS),
    }),
  ),
  createdAt: time('When the order was received.'),
  updatedAt: time('When the order last changed.'),
  temporalUi: orNull(Type.String({ description: 'The workflow in the Temporal Web UI.' })),
});

const problemType = {
  type: Type.String({
    pattern: '^/problems/[a-z-]+$',
    description: 'Identifies the problem. Branch on this field. Later releases may add types.',
  }),
  title: Type.String({ description: 'A summary for people. Its wording may change.' }),
  status: Type.Integer({ minimum: 400, maximum: 599 }),
  detail: Type.String({ description: 'What to do next.' }),
};

/** The schemas of the API's responses, by their names in the document. */
export const RESPONSE_SCHEMAS = {
  // 201 and 202 share a schema, because many generated clients read every success into one type.
  PlacedOrder: Type.Object({
    orderId,
    sagaId,
    status: oneOf(
      ['confirmed', 'processing'],
      '`processing` comes with 202. Read the order to see its progress.',
    ),
    nextAction: Type.Optional(orNull(nextAction)),
  }),
  AcceptedRequest: Type.Object({
    orderId,
    sagaId,
    status: oneOf(
      ['processing', 'cancelled'],
      '`cancelled` means that the order has already ended.',
    ),
  }),
  Order: order,
  OrderList: Type.Object({
    orders: Type.Array(ref('Order')),
    nextCursor: orNull(
      Type.String({ description: 'The cursor of the next page, or null on the last page.' }),
    ),
  }),
  ...REFUND_SCHEMAS,
  OrderEvent: Type.Object({
    id: Type.Optional(
      Type.String({ description: 'Send this as Last-Event-ID when you reconnect.' }),
    ),
    retry: Type.Optional(
      Type.Integer({ description: 'How many milliseconds to wait before reconnecting.' }),
    ),
    data: Type.String({ contentMediaType: 'application/json', description: 'An Order.' }),
  }),
  ...WEBHOOK_SCHEMAS,
  Health: Type.Object({ status: oneOf(['alive'], 'The process is running.') }),
  Check: Type.Object({
    name: Type.String(),
    ok: Type.Boolean(),
    detail: Type.String({ description: 'What the check found, or why it failed.' }),
  }),
  Readiness: Type.Object({
    status: oneOf(['ready'], 'All checks passed.'),
    checks: Type.Array(ref('Check')),
  }),
  ProblemType: Type.Object(problemType),
  // All problems share a schema, because generated Go clients cannot tell several schemas of one status apart.
  Problem: Type.Object({
    ...problemType,
    requestId: Type.Optional(
      Type.String({
        format: 'uuid',
        description: 'Identifies the request in the log. Stored responses do not have it.',
      }),
    ),
    orderId: Type.Optional(orderId),
    sagaId: Type.Optional(sagaId),
    refundId: Type.Optional(refundId),
    refundable: Type.Optional(
      Type.Integer({ format: 'int64', description: 'What can still be refunded, in minor units.' }),
    ),
    final: Type.Optional(
      Type.Boolean({
        description: 'True on a 502 that ended the order. A retry with the same key replays it.',
      }),
    ),
    checks: Type.Optional(Type.Array(ref('Check'))),
  }),
  Document: Type.Object(
    { openapi: Type.String({ pattern: '^3\\.1\\.' }) },
    { additionalProperties: true, description: 'An OpenAPI 3.1 document.' },
  ),
} as const satisfies Record<string, TSchema>;

export type SchemaName = keyof typeof RESPONSE_SCHEMAS;
