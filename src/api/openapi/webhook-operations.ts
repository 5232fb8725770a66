import { MAX_ENDPOINTS } from '../../webhooks/endpoints.js';
import { NO_STORE, WITH_BODY, WITH_TOKEN } from './operation.js';
import type { Operation } from './operation.js';
import { emptyResponse, jsonResponse, problems } from './responses.js';

const OF_TENANTS = { tag: 'webhooks', security: ['bearer'] } as const;
const OF_ENDPOINT = [...WITH_TOKEN, 'forbidden', 'not-found'];

export const WEBHOOK_OPERATIONS: Readonly<Record<string, Operation>> = {
  'POST /webhook-endpoints': {
    ...OF_TENANTS,
    operationId: 'createWebhookEndpoint',
    summary: 'Register a webhook endpoint',
    description: `The endpoint receives the tenant’s events from now on, signed as Standard Webhooks specifies. A tenant can have ${MAX_ENDPOINTS} endpoints. Private, loopback and link-local addresses are rejected unless the server allows them.`,
    responses: {
      201: jsonResponse('The endpoint and its secret.', 'WebhookEndpointWithSecret', [NO_STORE]),
      ...problems([...WITH_TOKEN, ...WITH_BODY, 'forbidden']),
    },
  },
  'GET /webhook-endpoints': {
    ...OF_TENANTS,
    operationId: 'listWebhookEndpoints',
    summary: 'List webhook endpoints, oldest first',
    responses: {
      200: jsonResponse('The endpoints, without their secrets.', 'WebhookEndpointList', [NO_STORE]),
      ...problems([...WITH_TOKEN, 'forbidden']),
    },
  },
  'DELETE /webhook-endpoints/:endpointId': {
    ...OF_TENANTS,
    operationId: 'deleteWebhookEndpoint',
    summary: 'Delete a webhook endpoint',
    description: 'Its pending deliveries fail. It takes no body.',
    responses: {
      204: emptyResponse('The endpoint is deleted.', [NO_STORE]),
      ...problems([...OF_ENDPOINT, ...WITH_BODY]),
    },
  },
  'POST /webhook-endpoints/:endpointId/rotate-secret': {
    ...OF_TENANTS,
    operationId: 'rotateWebhookSecret',
    summary: 'Replace an endpoint’s secret',
    description: 'For 24 hours, each request is signed with both the old and the new secret.',
    hidesBody: true,
    responses: {
      200: jsonResponse('The endpoint and its new secret.', 'WebhookEndpointWithSecret', [
        NO_STORE,
      ]),
      ...problems([...OF_ENDPOINT, ...WITH_BODY]),
    },
  },
  'GET /webhook-endpoints/:endpointId/deliveries': {
    ...OF_TENANTS,
    operationId: 'listWebhookDeliveries',
    summary: 'List an endpoint’s deliveries, newest first',
    responses: {
      200: jsonResponse('A page of deliveries.', 'WebhookDeliveryPage', [NO_STORE]),
      ...problems(OF_ENDPOINT),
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
      202: jsonResponse('The delivery is pending again.', 'WebhookDelivery', [NO_STORE]),
      ...problems([...OF_ENDPOINT, ...WITH_BODY]),
    },
  },
  'GET /orders/:orderId/deliveries': {
    tag: 'webhooks',
    security: ['bearer', 'operator'],
    operationId: 'listOrderDeliveries',
    summary: 'List the deliveries of an order and its refunds, oldest first',
    responses: {
      200: jsonResponse('The deliveries.', 'WebhookDeliveryList', [NO_STORE]),
      ...problems([...WITH_TOKEN, 'not-found']),
    },
  },
};
