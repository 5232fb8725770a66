/** The requests that a webhook endpoint receives. */
import type { OpenAPIV3_1 } from 'openapi-types';
import { Type } from 'typebox';
import type { TSchema } from 'typebox';
import { EVENT_TYPES } from '../../webhooks/endpoints.ts';
import { OrderResponse, RefundResponse } from '../schemas/documents.ts';
import { component } from './components.ts';
import { eventExampleOf } from './response-examples.ts';

const eventOf = (prefix: string, data: TSchema): TSchema =>
  Type.Object({
    type: Type.String({ enum: EVENT_TYPES.filter((type) => type.startsWith(prefix)) }),
    timestamp: Type.String({ format: 'date-time', description: 'When the event happened.' }),
    data,
  });

const OrderEvent = component('WebhookOrderEvent', eventOf('order.', OrderResponse));
const RefundEvent = component('WebhookRefundEvent', eventOf('refund.', RefundResponse));

const parameters = Object.entries({
  'webhook-id': 'The event’s ID. Ignore a request whose ID you have already seen.',
  'webhook-timestamp': 'The time of this attempt, in Unix seconds.',
  'webhook-signature': 'Signatures as Standard Webhooks specifies, separated by spaces.',
}).map(([name, description]) => ({
  name,
  in: 'header',
  required: true,
  description,
  schema: { type: 'string' },
}));

export const WEBHOOK_EVENTS = Object.fromEntries(
  EVENT_TYPES.map((type) => {
    const schema = type.startsWith('refund.') ? RefundEvent : OrderEvent;
    const example = eventExampleOf(type);
    const post = {
      operationId: `on.${type}`.replaceAll(/[._](.)/g, (_match, first: string) =>
        first.toUpperCase(),
      ),
      // A generator writes one class for each tag, so these must not share one with the routes.
      tags: ['events'],
      summary: `Receive ${type}`,
      security: [],
      parameters,
      requestBody: { required: true, content: { 'application/json': { schema, example } } },
      responses: {
        '2XX': { description: 'The event is accepted.' },
        410: { description: 'Disables the endpoint.' },
        default: {
          description:
            'The delivery is retried for three days. `Retry-After` can lengthen a delay, up to 4 hours.',
        },
      },
    };
    return [type, { post }];
  }),
) as Record<string, OpenAPIV3_1.PathItemObject>;
