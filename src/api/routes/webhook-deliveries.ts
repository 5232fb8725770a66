import type { HttpApp } from '../../platform/http/app.js';
import { allowEmptyBody } from '../../platform/http/no-body.js';
import { createDeliveries } from '../../webhooks/deliveries.js';
import { createEndpoints } from '../../webhooks/endpoints.js';
import { jsonResponse } from '../openapi/responses.js';
import { NoQuery, OrderParams } from '../schemas/common.js';
import { DEFAULT_PAGE_SIZE } from '../schemas/list-query.js';
import {
  DeliveriesQuery,
  DeliveryParams,
  EndpointParams,
  NoBody,
  WebhookDelivery,
  WebhookDeliveryList,
  WebhookDeliveryPage,
} from '../schemas/webhooks.js';
import type { RouteContext } from './context.js';
import { asId, ENDPOINT, found } from './webhooks.js';

/** Lists the deliveries of an endpoint or an order, and sends one again. */
export function addWebhookDeliveryRoutes(app: HttpApp, context: RouteContext): void {
  const { authentication, readOrder, pool } = context;
  const { tenantOf } = authentication;
  const endpoints = createEndpoints(pool);
  const deliveries = createDeliveries(pool);

  app.get(
    `${ENDPOINT}/deliveries`,
    {
      config: { access: 'tenant' },
      schema: {
        operationId: 'listWebhookDeliveries',
        tags: ['webhooks'],
        summary: 'List an endpoint’s deliveries, newest first',
        params: EndpointParams,
        querystring: DeliveriesQuery,
        response: { 200: jsonResponse('A page of deliveries.', WebhookDeliveryPage) },
        problems: ['not-found'],
      },
    },
    async (request) => {
      const tenant = tenantOf(request);
      const { cursor, limit = DEFAULT_PAGE_SIZE } = request.query;
      const { id } = found(await endpoints.read(tenant, asId(request.params.endpointId)));
      return deliveries.ofEndpoint(tenant, id, cursor, Number(limit));
    },
  );

  app.post(
    `${ENDPOINT}/deliveries/:deliveryId/resend`,
    {
      config: { access: 'tenant' },
      schema: {
        operationId: 'resendWebhookDelivery',
        tags: ['webhooks'],
        summary: 'Send a delivery again',
        description:
          'The request has the same `webhook-id` and body as before. A disabled endpoint is enabled again.',
        params: DeliveryParams,
        querystring: NoQuery,
        body: NoBody,
        documentedBody: null,
        response: { 202: jsonResponse('The delivery is pending again.', WebhookDelivery) },
        problems: ['not-found'],
      },
      onRequest: allowEmptyBody,
    },
    async (request, reply) => {
      const { endpointId, deliveryId } = request.params;
      const delivery = found(
        await deliveries.resend(tenantOf(request), asId(endpointId), asId(deliveryId)),
      );
      return reply.code(202).send(delivery);
    },
  );

  app.get(
    '/orders/:orderId/deliveries',
    {
      config: { access: 'anyone' },
      schema: {
        operationId: 'listOrderDeliveries',
        tags: ['webhooks'],
        summary: 'List the deliveries of an order and its refunds, oldest first',
        params: OrderParams,
        querystring: NoQuery,
        response: { 200: jsonResponse('The deliveries.', WebhookDeliveryList) },
        problems: ['not-found'],
      },
    },
    async (request) => {
      const { tenant, id } = await readOrder(request, request.params.orderId);
      return { deliveries: await deliveries.ofOrder(tenant, id) };
    },
  );
}
