import type { OpenAPIV3, OpenAPIV3_1 } from 'openapi-types';
import { Type } from 'typebox';
import type { TSchema } from 'typebox';
import { REFUND_STATUSES } from '../../domain/refund.js';
import { OUTCOME_PROBLEMS } from '../../orders/responses.js';
import {
  COMPENSATION_STATES,
  FORWARD_STEP_STATES,
  SAGA_STATUSES,
  STEP_STATES,
} from '../../saga/common/index.js';
import { STEP_NAMES } from '../../workflows/order-saga.js';
import { WEBHOOK_SCHEMAS } from './webhook-components.js';

/** Of `Location`, if the API is at the root of its host. */
export const LOCATION_PATTERN = '^/orders/ORD-[0-9a-f]{32}$';
export const REFUND_LOCATION_PATTERN = '^/orders/ORD-[0-9a-f]{32}/refunds/REF-[0-9a-f]{32}$';

/** For what stays as it is: a client that is generated from it may throw at any other value. */
const oneOf = <Value extends string>(values: readonly Value[], description: string) =>
  Type.Unsafe<Value>({ type: 'string', enum: values, description });

export const EXAMPLE_ORDER_ID = 'ORD-019ade0f6b1c7d20a4e81f0c2b3d4e5f';
export const EXAMPLE_REFUND_ID = 'REF-7d1c0b5e2a9f48c3b6e0d4a1f8c2e957';
export const EXAMPLE_SAGA_ID = 'order-5f0c1a7e9b2d4836a1c0e7f2d3b4a596';

const orderId = Type.String({
  pattern: '^ORD-[0-9a-f]{32}$',
  description: 'The order. Its page is /orders/{orderId}.',
});
const sagaId = Type.String({
  pattern: '^order-[0-9a-f]{32}$',
  description: 'The ID of the order’s workflow in Temporal.',
});

const refundId = Type.String({ pattern: '^REF-[0-9a-f]{32}$' });

const time = (description: string) => Type.String({ format: 'date-time', description });
const orNull = (schema: TSchema) => Type.Union([schema, Type.Null()]);

/** Another schema of the document, so that a generated client has one type for it wherever it comes. */
const ref = (name: string) => Type.Unsafe({ $ref: `#/components/schemas/${name}` });

const intervention = Type.Object({
  action: oneOf(['retry', 'resolve'], 'What the operator did about a stuck undo.'),
  who: Type.String({ description: 'The name that the caller gave. Nothing verifies it.' }),
  operator: Type.Optional(
    Type.String({
      description: 'The name of the token. Absent for a signal sent to Temporal directly.',
    }),
  ),
  why: Type.String(),
  at: time('When the workflow heard of it.'),
});

const step = Type.Object({
  // Whoever adds a step must not break the clients that are there: hence open, as the reason of an order is.
  name: Type.String({
    description: 'Steps are in the order in which they are made; later releases may have more.',
    examples: STEP_NAMES,
  }),
  key: Type.String({ description: 'The key of the forward call, as the service’s ledger has it.' }),
  state: oneOf(STEP_STATES, '`unknown`: asked for without a definite answer.'),
  compensationKey: Type.String({ description: 'The key of the undo.' }),
  compensationState: oneOf(COMPENSATION_STATES, '`stuck`: an operator has to look.'),
  attempts: Type.Optional(Type.Integer({ minimum: 0, description: 'Calls so far, where known.' })),
  interventions: Type.Optional(Type.Array(intervention)),
  startedAt: Type.Optional(time('When the step began.')),
  waitingSince: Type.Optional(
    time('When it became pending. It waits for as long as it has no `endedAt`.'),
  ),
  endedAt: Type.Optional(time('When the step ended.')),
  lastError: Type.Optional(
    Type.String({ description: 'Of its last failed call, even if a retry succeeded.' }),
  ),
  compensationStartedAt: Type.Optional(time('When the compensation began.')),
  compensationEndedAt: Type.Optional(time('When the compensation ended.')),
  compensationLastError: Type.Optional(Type.String()),
  compensationOutcome: Type.Optional(
    Type.String({
      description: '`voided` means that the step had taken nothing.',
      examples: ['refunded', 'released', 'voided'],
    }),
  ),
});

const nextAction = Type.Object(
  {
    type: oneOf(['redirect', 'client_secret'], 'Which of the other two fields is set.'),
    url: Type.Optional(Type.String({ description: 'Send the customer there.' })),
    clientSecret: Type.Optional(
      Type.String({ description: 'For the provider’s library in the browser.' }),
    ),
  },
  {
    description: 'What the customer must do for a pending payment. Only the owning tenant gets it.',
  },
);

const placedRefund = Type.Object({
  refundId,
  orderId,
  amount: Type.Integer({ minimum: 1, format: 'int64', description: 'Minor units.' }),
  currency: Type.String({ description: 'ISO 4217.' }),
  status: oneOf(REFUND_STATUSES, 'A provider may turn `succeeded` into `failed` later.'),
});

const refund = Type.Object({
  ...placedRefund.properties,
  needsAttention: Type.Boolean({ description: 'A step is stuck, and an operator has to look.' }),
  failureCode: orNull(Type.String({ description: 'The provider’s.' })),
  reason: orNull(Type.String()),
  restock: Type.Boolean(),
  operator: orNull(Type.String({ description: 'The name of the token, if an operator asked.' })),
  who: orNull(Type.String()),
  steps: Type.Array(
    Type.Object({
      ...step.properties,
      name: Type.String({ examples: ['refund', 'restock'] }),
      state: oneOf(FORWARD_STEP_STATES, '`resolved`: settled by an operator.'),
    }),
    { description: 'As they were when the refund last ended, waited or got stuck.' },
  ),
  createdAt: time('When the refund was requested.'),
  updatedAt: time('When it last changed.'),
  temporalUi: orNull(Type.String({ description: 'The workflow in the Temporal Web UI.' })),
});

const order = Type.Object({
  orderId,
  sagaId,
  tenant: Type.String(),
  status: oneOf(SAGA_STATUSES, '`confirmed` and `cancelled` are final.'),
  userId: orNull(Type.String({ description: 'Null where the row was rebuilt from Temporal.' })),
  reference: orNull(Type.String()),
  metadata: Type.Unsafe({ type: 'object', additionalProperties: { type: 'string' } }),
  amount: Type.Integer({ minimum: 1, format: 'int64', description: 'Minor units.' }),
  amountRefunded: Type.Integer({
    minimum: 0,
    format: 'int64',
    description: 'By refunds that succeeded, or by the compensation.',
  }),
  currency: Type.String({ description: 'ISO 4217.' }),
  paymentId: orNull(Type.String({ description: 'The provider’s id of the payment.' })),
  nextAction: orNull(nextAction),
  failure: orNull(
    Type.Object({
      declineCode: Type.Optional(Type.String()),
      skus: Type.Optional(
        Type.Array(Type.String(), { description: 'The unavailable ones, at most 100.' }),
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
      description: 'Why it was cancelled; null until then. Later releases may have more reasons.',
      examples: Object.keys(OUTCOME_PROBLEMS),
    }),
  ),
  createdAt: time('When the claim was made.'),
  updatedAt: time('When the row was last written.'),
  temporalUi: orNull(Type.String({ description: 'The workflow in the Temporal Web UI.' })),
});

const problemType = {
  type: Type.String({
    pattern: '^/problems/[a-z-]+$',
    description: 'Branch on this. Later releases may have more.',
  }),
  title: Type.String({ description: 'For people; it may change.' }),
  status: Type.Integer({ minimum: 400, maximum: 599 }),
  detail: Type.String({ description: 'What to do next.' }),
};

/** What the API answers with, by the name that the document gives it. */
export const ANSWER_SCHEMAS = {
  // Of 201 and of 202: many a generated client reads whatever is a success into the type of the first.
  PlacedOrder: Type.Object({
    orderId,
    sagaId,
    status: oneOf(
      ['confirmed', 'processing'],
      '`processing`, with 202: it goes on; read the order to see how far it is.',
    ),
    nextAction: Type.Optional(orNull(nextAction)),
  }),
  AcceptedRequest: Type.Object({
    orderId,
    sagaId,
    status: oneOf(['processing', 'cancelled'], '`cancelled`: the order has ended already.'),
  }),
  Order: order,
  OrderList: Type.Object({
    orders: Type.Array(ref('Order')),
    nextCursor: orNull(Type.String({ description: 'For the next page; null on the last one.' })),
  }),
  PlacedRefund: placedRefund,
  Refund: refund,
  RefundList: Type.Object({ refunds: Type.Array(ref('Refund')) }),
  OrderEvent: Type.Object({
    id: Type.Optional(Type.String({ description: 'To be sent back as Last-Event-ID.' })),
    retry: Type.Optional(
      Type.Integer({ description: 'Milliseconds until a lost reader comes back.' }),
    ),
    data: Type.String({ contentMediaType: 'application/json', description: 'An Order.' }),
  }),
  ...WEBHOOK_SCHEMAS,
  Health: Type.Object({ status: oneOf(['alive'], 'The process answers.') }),
  Check: Type.Object({
    name: Type.String(),
    ok: Type.Boolean(),
    detail: Type.String({ description: 'What is there, or what is missing.' }),
  }),
  Readiness: Type.Object({
    status: oneOf(['ready'], 'All checks are met.'),
    checks: Type.Array(ref('Check')),
  }),
  ProblemType: Type.Object(problemType),
  // One for all, known and to come: where each has its own, clients in Go can't tell those of a status apart.
  Problem: Type.Object({
    ...problemType,
    requestId: Type.Optional(
      Type.String({
        format: 'uuid',
        description: 'Finds the line in the log. Not where an order has ended: that is replayed.',
      }),
    ),
    orderId: Type.Optional(orderId),
    sagaId: Type.Optional(sagaId),
    refundId: Type.Optional(refundId),
    refundable: Type.Optional(
      Type.Integer({ format: 'int64', description: 'What can still be refunded, in minor units.' }),
    ),
    final: Type.Optional(
      Type.Boolean({ description: 'On a 502 that ends the order: the same key changes nothing.' }),
    ),
    checks: Type.Optional(Type.Array(ref('Check'))),
  }),
  Document: Type.Object(
    { openapi: Type.String({ pattern: '^3\\.1\\.' }) },
    { additionalProperties: true, description: 'An OpenAPI 3.1 document.' },
  ),
} as const satisfies Record<string, TSchema>;

export type AnswerName = keyof typeof ANSWER_SCHEMAS;

const header = (description: string, schema: OpenAPIV3.SchemaObject) => ({
  description,
  schema,
});

/** The headers of answers. */
export const HEADERS = {
  'X-Request-Id': header('New for each answer, a replayed one too; quote it in a report.', {
    type: 'string',
    format: 'uuid',
  }),
  'Cache-Control': header('A cache must not answer a retry.', {
    type: 'string',
    enum: ['no-store'],
  }),
  Location: header('The order.', { type: 'string', pattern: LOCATION_PATTERN }),
  'Retry-After': header('Seconds to wait before the next request; more for an older order.', {
    type: 'string',
    pattern: '^[1-9][0-9]*$',
  }),
  'Idempotent-Replayed': header(
    'On a final answer to any request but the one that started the workflow.',
    { type: 'string', enum: ['true'] },
  ),
  'Preference-Applied': header('The preferences that were heeded, where there were any.', {
    type: 'string',
  }),
  'WWW-Authenticate': header('How to authenticate.', { type: 'string', enum: ['Bearer'] }),
  Allow: header('The methods that the address takes.', { type: 'string' }),
} as const;

export type HeaderName = keyof typeof HEADERS;

const KEY_CHARACTERS = '[\\x21\\x23-\\x7e]{1,255}';

/** The headers of requests, which the routes read by themselves: they are raw, and may come twice. */
export const REQUEST_HEADERS = {
  IdempotencyKey: {
    name: 'Idempotency-Key',
    in: 'header',
    required: true,
    description:
      'New for each intent, the same for each retry. 1–255 visible ASCII characters but the double quote, which may enclose the whole; `"k"` and `k` are one key.',
    schema: { type: 'string', pattern: `^(${KEY_CHARACTERS}|"${KEY_CHARACTERS}")$` },
    example: '4b7c8a52-8e0f-4d8e-9f37-5d2f6a1c9e10',
  },
  IgnoredIdempotencyKey: {
    name: 'Idempotency-Key',
    in: 'header',
    required: false,
    description: 'Taken and not needed: repeating the request changes nothing.',
    schema: { type: 'string' },
  },
  LastEventId: {
    name: 'Last-Event-ID',
    in: 'header',
    required: false,
    description: 'The `id` of the last event that was had, where a stream was cut.',
    schema: { type: 'string' },
  },
  Prefer: {
    name: 'Prefer',
    in: 'header',
    required: false,
    description:
      'RFC 7240. `wait=N` waits N seconds for the final answer, at most 60; `respond-async` does not wait. What is malformed is ignored.',
    schema: { type: 'string' },
    examples: { wait: { value: 'wait=20' }, async: { value: 'respond-async' } },
  },
} as const satisfies Record<string, OpenAPIV3_1.ParameterObject>;

/** A header that is always there, or, with a question mark, one that may be. */
export type Header = HeaderName | `${HeaderName}?`;
