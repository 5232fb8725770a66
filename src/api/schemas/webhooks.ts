import { Type } from 'typebox';
import { orNull } from '../../orders/schema-parts.js';
import { DELIVERY_STATUSES } from '../../webhooks/deliveries.js';
import { EVENT_TYPES } from '../../webhooks/endpoints.js';
import type { EventType } from '../../webhooks/endpoints.js';
import { component } from '../openapi/components.js';
import { closed } from './common.js';
import { nextCursor } from './documents.js';
import { DEFAULT_PAGE_SIZE } from './list-query.js';

export const EndpointBody = Type.Object(
  {
    url: Type.String({
      minLength: 1,
      maxLength: 2_048,
      description: 'The http or https URL that receives the events.',
    }),
    // `cleanRequests` removes a null.
    events: Type.Optional(
      Type.Unsafe<EventType[]>({
        type: ['array', 'null'],
        items: { type: 'string', enum: EVENT_TYPES },
        minItems: 1,
        description: 'The event types to send. The default is all that exist now.',
      }),
    ),
  },
  closed,
);

/** Accepts any text, so that a malformed ID gets the same 404 as an unknown one. */
export const EndpointParams = Type.Object({ endpointId: Type.String() });
export const DeliveryParams = Type.Object({ endpointId: Type.String(), deliveryId: Type.String() });

export const DeliveriesQuery = Type.Object(
  {
    cursor: Type.Optional(
      Type.String({
        pattern: '^(del_[0-9a-f]{32})?$',
        description: 'nextCursor of the previous page.',
      }),
    ),
    limit: Type.Optional(
      Type.String({
        pattern: '^([1-9][0-9]?|100)?$',
        description: `How many deliveries, 1–100. Default ${DEFAULT_PAGE_SIZE}.`,
      }),
    ),
  },
  closed,
);

/** No body, or the empty object that some clients send in its place. */
export const NoBody = Type.Unsafe<null | Record<string, never>>({
  type: ['object', 'null'],
  ...closed,
});

/** The stores return dates, and `JSON.stringify` writes them as ISO 8601. */
const time = Type.Unsafe<Date>({ type: 'string', format: 'date-time' });

const eventType = Type.String({
  description: 'Later releases may add types.',
  examples: [...EVENT_TYPES],
});

const endpoint = {
  id: Type.String(),
  url: Type.String(),
  events: Type.Array(eventType),
  status: Type.Unsafe<'enabled' | 'disabled'>({
    type: 'string',
    enum: ['enabled', 'disabled'],
    description: 'A 410 response disables the endpoint. Resending a delivery enables it again.',
  }),
  createdAt: time,
};

const WebhookEndpoint = component('WebhookEndpoint', Type.Object(endpoint));

export const WebhookEndpointWithSecret = component(
  'WebhookEndpointWithSecret',
  Type.Object({
    ...endpoint,
    secret: Type.String({ description: 'The signing secret. No later response shows it.' }),
  }),
);

export const WebhookEndpointList = component(
  'WebhookEndpointList',
  Type.Object({ endpoints: Type.Array(WebhookEndpoint) }),
);

export const WebhookDelivery = component(
  'WebhookDelivery',
  Type.Object({
    id: Type.String(),
    eventId: Type.String({ description: 'Sent as the header `webhook-id`.' }),
    type: eventType,
    endpointId: Type.String(),
    url: Type.String(),
    orderId: Type.String(),
    status: Type.Unsafe<(typeof DELIVERY_STATUSES)[number]>({
      type: 'string',
      enum: DELIVERY_STATUSES,
    }),
    attempts: Type.Integer({ minimum: 0 }),
    lastStatusCode: orNull(Type.Integer()),
    lastError: orNull(Type.String()),
    createdAt: time,
    lastAttemptAt: orNull(time),
  }),
);

export const WebhookDeliveryList = component(
  'WebhookDeliveryList',
  Type.Object({ deliveries: Type.Array(WebhookDelivery) }),
);

export const WebhookDeliveryPage = component(
  'WebhookDeliveryPage',
  Type.Object({
    deliveries: Type.Array(WebhookDelivery),
    nextCursor,
  }),
);
