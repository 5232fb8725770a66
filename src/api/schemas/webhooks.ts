import { Type } from 'typebox';
import type { TStringOptions } from 'typebox';
import { orNull } from '../../orders/schema-parts.ts';
import { MOMENT_PATTERN } from '../../util/moment.ts';
import { DELIVERY_STATUSES } from '../../webhooks/deliveries.ts';
import { EVENT_TYPES } from '../../webhooks/endpoints.ts';
import type { EventType } from '../../webhooks/endpoints.ts';
import { component } from '../openapi/components.ts';
import { EXAMPLE_ENDPOINT_URL } from '../openapi/response-examples.ts';
import { closed, optional } from './common.ts';
import { nextCursor } from './documents.ts';
import { DEFAULT_PAGE_SIZE } from './list-query.ts';

const url = Type.String({
  minLength: 1,
  maxLength: 2_048,
  description:
    'The http or https URL that receives the events. A percent-encoded user name and password in it are sent as Basic credentials. Responses show `***` in their place, and an update with that URL keeps them.',
});

const events = (description: string) =>
  optional(
    Type.Unsafe<EventType[]>({
      type: 'array',
      items: { type: 'string', enum: EVENT_TYPES },
      minItems: 1,
      description: `The event types to send. ${description}`,
    }),
  );

const status = Type.Unsafe<'enabled' | 'disabled'>({
  type: 'string',
  enum: ['enabled', 'disabled'],
  description:
    'A disabled endpoint gets no requests, but its events are stored. A 410 response disables it.',
});

export const EndpointBody = Type.Object(
  { url, events: events('The default is all that exist now.') },
  { ...closed, examples: [{ url: EXAMPLE_ENDPOINT_URL }] },
);

export const EndpointChangeBody = Type.Object(
  {
    url: optional(url),
    events: events('They replace the current ones.'),
    status: optional(status),
  },
  { ...closed, examples: [{ status: 'disabled' }] },
);

const recoverBody = (form: TStringOptions) =>
  Type.Object(
    {
      since: Type.String({
        ...form,
        description:
          'An ISO 8601 date in UTC, such as 2026-01-31, or a date and time with an offset, such as 2026-01-31T09:30:00Z.',
      }),
    },
    { ...closed, examples: [{ since: '2026-01-31T09:30:00Z' }] },
  );

export const RecoverBody = recoverBody({ pattern: MOMENT_PATTERN });

/** With this format, a generated client takes its language's own type for a time. */
export const DocumentedRecoverBody = recoverBody({ format: 'date-time' });

/** Accepts any text, so that a malformed ID gets the same 404 as an unknown one. */
export const EndpointParams = Type.Object({ endpointId: Type.String() });
export const DeliveryParams = Type.Object({ endpointId: Type.String(), deliveryId: Type.String() });

export const OrderDeliveryParams = Type.Object({
  orderId: Type.String(),
  deliveryId: Type.String(),
});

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
  status,
  createdAt: time,
};

export const WebhookEndpoint = component('WebhookEndpoint', Type.Object(endpoint));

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

const delivery = {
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
  lastResponse: orNull(
    Type.String({ description: 'The start of the response’s body, if the last attempt failed.' }),
  ),
  nextAttemptAt: orNull(time),
};

export const WebhookDelivery = component('WebhookDelivery', Type.Object(delivery));

export const WebhookDeliveryWithPayload = component(
  'WebhookDeliveryWithPayload',
  Type.Object({
    ...delivery,
    payload: Type.String({ description: 'The request’s body, as it is sent.' }),
  }),
);

export const WebhookRecovery = component(
  'WebhookRecovery',
  Type.Object({
    queued: Type.Integer({ description: 'How many deliveries this request has queued.' }),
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
