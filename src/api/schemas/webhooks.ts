import { Type } from 'typebox';
import { EVENT_TYPES } from '../../webhooks/endpoints.js';
import type { EventType } from '../../webhooks/endpoints.js';
import { DEFAULT_PAGE_SIZE } from './list-query.js';
import { closed } from './common.js';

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

/** Any text: an id of the wrong form is an unknown one. */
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
