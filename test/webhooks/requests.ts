import type { InjectOptions } from 'fastify';

const ENDPOINT = `/webhook-endpoints/we_${'0'.repeat(32)}`;
const headers = { authorization: 'Bearer token-a', 'content-type': 'application/json' };
const payload = '{}';

/** A well-formed request for each webhook operation, for `test/api/openapi.test.ts`. None of them stores anything there. */
export const webhookRequests: Readonly<Record<string, (orderPath: string) => InjectOptions>> = {
  createWebhookEndpoint: () => ({
    method: 'POST',
    url: '/webhook-endpoints',
    headers,
    payload: JSON.stringify({ url: 'http://127.0.0.1/' }),
  }),
  listWebhookEndpoints: () => ({ url: '/webhook-endpoints', headers }),
  deleteWebhookEndpoint: () => ({ method: 'DELETE', url: ENDPOINT, headers, payload }),
  rotateWebhookSecret: () => ({
    method: 'POST',
    url: `${ENDPOINT}/rotate-secret`,
    headers,
    payload,
  }),
  listWebhookDeliveries: () => ({ url: `${ENDPOINT}/deliveries`, headers }),
  resendWebhookDelivery: () => ({
    method: 'POST',
    url: `${ENDPOINT}/deliveries/del_${'0'.repeat(32)}/resend`,
    headers,
    payload,
  }),
  listOrderDeliveries: (path) => ({ url: `${path}/deliveries`, headers }),
};
