import { Type } from 'typebox';
import type { TSchema } from 'typebox';
import { DELIVERY_STATUSES } from '../../webhooks/deliveries.js';
import { EVENT_TYPES } from '../../webhooks/endpoints.js';
import { orNull, ref } from './schema-parts.js';

const time = Type.String({ format: 'date-time' });

const eventType = Type.String({
  description: 'Later releases may add types.',
  examples: [...EVENT_TYPES],
});

const endpoint = {
  id: Type.String(),
  url: Type.String(),
  events: Type.Array(eventType),
  status: Type.Unsafe({
    type: 'string',
    enum: ['enabled', 'disabled'],
    description: 'A 410 response disables the endpoint. Resending a delivery enables it again.',
  }),
  createdAt: time,
};

export const WEBHOOK_SCHEMAS = {
  WebhookEndpoint: Type.Object(endpoint),
  WebhookEndpointWithSecret: Type.Object({
    ...endpoint,
    secret: Type.String({ description: 'The signing secret. No later response shows it.' }),
  }),
  WebhookEndpointList: Type.Object({ endpoints: Type.Array(ref('WebhookEndpoint')) }),
  WebhookDelivery: Type.Object({
    id: Type.String(),
    eventId: Type.String({ description: 'Sent as the header `webhook-id`.' }),
    type: eventType,
    endpointId: Type.String(),
    url: Type.String(),
    orderId: Type.String(),
    status: Type.Unsafe({ type: 'string', enum: DELIVERY_STATUSES }),
    attempts: Type.Integer({ minimum: 0 }),
    lastStatusCode: orNull(Type.Integer()),
    lastError: orNull(Type.String()),
    createdAt: time,
    lastAttemptAt: orNull(time),
  }),
  WebhookDeliveryList: Type.Object({ deliveries: Type.Array(ref('WebhookDelivery')) }),
  WebhookDeliveryPage: Type.Object({
    deliveries: Type.Array(ref('WebhookDelivery')),
    nextCursor: orNull(
      Type.String({ description: 'The cursor of the next page, or null on the last page.' }),
    ),
  }),
} as const satisfies Record<string, TSchema>;
