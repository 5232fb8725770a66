/** The examples of responses and events. Without one, the page at /docs makes up random text and huge numbers. */
import type { TSchema } from 'typebox';
import type { OrderDocument, RefundDocument } from '../../orders/documents.ts';
import { PROTOCOL_PROBLEMS } from '../../platform/http/protocol-problems.ts';
import type { EventType } from '../../webhooks/endpoints.ts';
import { EXAMPLE_ORDER_ID, EXAMPLE_REFUND_ID, EXAMPLE_SAGA_ID } from './problem-documents.ts';

export const EXAMPLE_ENDPOINT_URL = 'https://shop.example.com/webhooks';

const STARTED_AT = '2026-01-31T09:30:00.000Z';
const ENDED_AT = '2026-01-31T09:30:00.250Z';
const ITEMS = [{ sku: 'DEFAULT', quantity: 1 }];

const step = (name: string, id: string, suffix: string) =>
  ({
    name,
    state: 'pending',
    key: `${id}:${suffix}`,
    compensationKey: `${id}:comp:${suffix}`,
    compensationState: 'none',
  }) as const;

const DONE = { state: 'done', attempts: 1, startedAt: STARTED_AT, endedAt: ENDED_AT } as const;
const PAYMENT = { ...step('payment', EXAMPLE_ORDER_ID, 'pay'), ...DONE };
const INVENTORY = { ...step('inventory', EXAMPLE_ORDER_ID, 'inv'), ...DONE };
const REFUND_STEP = { ...step('refund', EXAMPLE_REFUND_ID, 'refund'), ...DONE };

const ORDER: OrderDocument = {
  orderId: EXAMPLE_ORDER_ID,
  sagaId: EXAMPLE_SAGA_ID,
  tenant: 'demo',
  status: 'confirmed',
  attention: [],
  userId: 'ada',
  reference: 'WEB-1001',
  description: null,
  metadata: {},
  amount: 4_500,
  amountRefunded: 0,
  refundable: 4_500,
  dispute: null,
  currency: 'USD',
  items: ITEMS,
  returnable: ITEMS,
  paymentId: null,
  nextAction: null,
  steps: [PAYMENT, INVENTORY],
  reason: null,
  failure: null,
  cancelRequest: null,
  createdAt: STARTED_AT,
  updatedAt: ENDED_AT,
  temporalUi: null,
};

const PLACED_REFUND = {
  refundId: EXAMPLE_REFUND_ID,
  orderId: EXAMPLE_ORDER_ID,
  amount: 1_000,
  currency: 'USD',
  status: 'succeeded',
} as const;

const REFUND: RefundDocument = {
  ...PLACED_REFUND,
  userId: ORDER.userId,
  reference: ORDER.reference,
  metadata: ORDER.metadata,
  origin: 'api',
  pendingReason: null,
  needsAttention: false,
  failureCode: null,
  reason: 'arrived late',
  restock: false,
  items: [],
  operator: null,
  who: null,
  steps: [REFUND_STEP],
  createdAt: STARTED_AT,
  updatedAt: ENDED_AT,
  temporalUi: null,
};

const ENDPOINT = {
  id: 'we_3b9d6f0a1c2e4d58a7b6c5d4e3f21009',
  url: EXAMPLE_ENDPOINT_URL,
  events: ['order.confirmed', 'refund.succeeded'],
  status: 'enabled',
  createdAt: STARTED_AT,
};

const DELIVERY = {
  id: 'del_8c1f2e3d4b5a69780f1e2d3c4b5a6978',
  eventId: 'evt_2a4c6e8f0b1d3f5a7c9e1b3d5f7a9c0e',
  type: 'order.confirmed',
  endpointId: ENDPOINT.id,
  url: ENDPOINT.url,
  orderId: EXAMPLE_ORDER_ID,
  status: 'pending',
  attempts: 0,
  lastStatusCode: null,
  lastError: null,
  createdAt: ENDED_AT,
  lastAttemptAt: null,
  lastResponse: null,
  nextAttemptAt: ENDED_AT,
};

const UNCONFIRMED = { ...ORDER, refundable: 0, returnable: [] };
const SOLD_OUT = { ...INVENTORY, state: 'refused' } as const;

const EVENT_DATA: Readonly<Record<EventType, OrderDocument | RefundDocument>> = {
  'order.confirmed': ORDER,
  'order.failed': {
    ...UNCONFIRMED,
    status: 'compensating',
    reason: 'out-of-stock',
    failure: { skus: ['DEFAULT'] },
    steps: [{ ...PAYMENT, compensationState: 'pending' }, SOLD_OUT],
  },
  'order.cancelled': {
    ...UNCONFIRMED,
    status: 'cancelled',
    reason: 'out-of-stock',
    failure: { skus: ['DEFAULT'] },
    amountRefunded: ORDER.amount,
    steps: [{ ...PAYMENT, compensationState: 'done', compensationOutcome: 'refunded' }, SOLD_OUT],
  },
  'order.requires_action': {
    ...UNCONFIRMED,
    status: 'processing',
    steps: [
      { ...step('payment', EXAMPLE_ORDER_ID, 'pay'), state: 'running', waitingSince: ENDED_AT },
      step('inventory', EXAMPLE_ORDER_ID, 'inv'),
    ],
  },
  'order.needs_attention': {
    ...UNCONFIRMED,
    status: 'needs_attention',
    attention: ['compensation-stuck'],
    reason: 'out-of-stock',
    steps: [{ ...PAYMENT, compensationState: 'stuck' }, SOLD_OUT],
  },
  'order.disputed': {
    ...ORDER,
    refundable: 0,
    dispute: { id: 'dp_1', status: 'needs_response', amount: ORDER.amount, reason: 'fraudulent' },
  },
  'refund.succeeded': REFUND,
  'refund.failed': {
    ...REFUND,
    status: 'failed',
    failureCode: 'expired_or_canceled_card',
    steps: [{ ...REFUND_STEP, state: 'refused' }],
  },
  'refund.needs_attention': {
    ...REFUND,
    status: 'pending',
    needsAttention: true,
    steps: [{ ...step('refund', EXAMPLE_REFUND_ID, 'refund'), state: 'stuck' }],
  },
};

export const eventExampleOf = (type: EventType): object => ({
  type,
  timestamp: ENDED_AT,
  data: EVENT_DATA[type],
});

const { slug, ...NOT_FOUND } = PROTOCOL_PROBLEMS['not-found'];

/** By the name of the schema. */
const EXAMPLES: Readonly<Record<string, object>> = {
  Order: ORDER,
  OrderList: { orders: [ORDER], nextCursor: null },
  MovementList: {
    movements: [{ at: ENDED_AT, kind: 'charge', amount: ORDER.amount, callKey: PAYMENT.key }],
  },
  PlacedRefund: PLACED_REFUND,
  Refund: REFUND,
  RefundList: { refunds: [REFUND] },
  WebhookEndpoint: ENDPOINT,
  WebhookEndpointWithSecret: { ...ENDPOINT, secret: 'whsec_ZXhhbXBsZQ==' },
  WebhookEndpointList: { endpoints: [ENDPOINT] },
  WebhookDelivery: DELIVERY,
  WebhookDeliveryWithPayload: {
    ...DELIVERY,
    payload: JSON.stringify(eventExampleOf('order.confirmed')),
  },
  WebhookDeliveryList: { deliveries: [DELIVERY] },
  WebhookDeliveryPage: { deliveries: [DELIVERY], nextCursor: null },
  WebhookRecovery: { queued: 3 },
  Caller: { kind: 'tenant', name: 'demo', tenant: 'demo', readOnly: false },
  Checkout: {
    pause: { who: 'grace', operator: 'ops', why: 'the inventory is down', since: STARTED_AT },
  },
  Health: { status: 'alive' },
  Startup: { status: 'started' },
  Readiness: { status: 'ready', checks: [{ name: 'postgres', ok: true, detail: 'reachable' }] },
  ProblemType: { type: `/problems/${slug}`, ...NOT_FOUND },
  Document: { openapi: '3.1.1' },
};

/** @param schema what `component` has returned. */
export function exampleOf(schema: TSchema): object | undefined {
  const { $ref = '' } = schema as { readonly $ref?: string };
  return EXAMPLES[$ref.slice($ref.lastIndexOf('/') + 1)];
}
