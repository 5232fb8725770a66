import { MAX_ENDPOINTS } from '../../webhooks/endpoints.js';
import { answer, emptyAnswer, problems } from './responses.js';

const NO_STORE = ['Cache-Control'] as const;
const OF_TENANTS = { tag: 'webhooks', security: ['bearer'] } as const;

/**
 * The webhook routes, for `OPERATIONS`.
 *
 * @param common the problems of every route that takes a token and reads Postgres.
 * @param ofBody the problems of every route that takes a body.
 */
export function webhookOperations(common: readonly string[], ofBody: readonly string[]) {
  const ofEndpoint = [...common, 'forbidden', 'not-found'];
  return {
    'POST /webhook-endpoints': {
      ...OF_TENANTS,
      operationId: 'createWebhookEndpoint',
      summary: 'Register a webhook endpoint',
      description: `The endpoint receives the tenant’s events from now on, signed as Standard Webhooks specifies. A tenant can have ${MAX_ENDPOINTS} endpoints. Private, loopback and link-local addresses are rejected unless the server allows them.`,
      responses: {
        201: answer('The endpoint and its secret.', 'WebhookEndpointWithSecret', NO_STORE),
        ...problems([...common, ...ofBody, 'forbidden']),
      },
    },
    'GET /webhook-endpoints': {
      ...OF_TENANTS,
      operationId: 'listWebhookEndpoints',
      summary: 'List webhook endpoints, oldest first',
      responses: {
        200: answer('The endpoints, without their secrets.', 'WebhookEndpointList', NO_STORE),
        ...problems([...common, 'forbidden']),
      },
    },
    'DELETE /webhook-endpoints/:endpointId': {
      ...OF_TENANTS,
      operationId: 'deleteWebhookEndpoint',
      summary: 'Delete a webhook endpoint',
      description: 'Its pending deliveries fail. It takes no body.',
      responses: {
        204: emptyAnswer('The endpoint is deleted.', NO_STORE),
        ...problems([...ofEndpoint, ...ofBody]),
      },
    },
    'POST /webhook-endpoints/:endpointId/rotate-secret': {
      ...OF_TENANTS,
      operationId: 'rotateWebhookSecret',
      summary: 'Replace an endpoint’s secret',
      description: 'For 24 hours, each request is signed with both the old and the new secret.',
      hidesBody: true,
      responses: {
        200: answer('The endpoint and its new secret.', 'WebhookEndpointWithSecret', NO_STORE),
        ...problems([...ofEndpoint, ...ofBody]),
      },
    },
    'GET /webhook-endpoints/:endpointId/deliveries': {
      ...OF_TENANTS,
      operationId: 'listWebhookDeliveries',
      summary: 'List an endpoint’s deliveries, newest first',
      responses: {
        200: answer('A page of deliveries.', 'WebhookDeliveryPage', NO_STORE),
        ...problems(ofEndpoint),
      },
    },
    'POST /webhook-endpoints/:endpointId/deliveries/:deliveryId/resend': {
      ...OF_TENANTS,
      operationId: 'resendWebhookDelivery',
      summary: 'Send a delivery again',
      description:
        'The request has the same `webhook-id` and body as before. A disabled endpoint is enabled again.',
      hidesBody: true,
      responses: {
        202: answer('The delivery is pending again.', 'WebhookDelivery', NO_STORE),
        ...problems([...ofEndpoint, ...ofBody]),
      },
    },
    'GET /orders/:orderId/deliveries': {
      tag: 'webhooks',
      security: ['bearer', 'operator'],
      operationId: 'listOrderDeliveries',
      summary: 'List the deliveries of an order and its refunds, oldest first',
      responses: {
        200: answer('The deliveries.', 'WebhookDeliveryList', NO_STORE),
        ...problems([...common, 'not-found']),
      },
    },
  } as const;
}
