import type { FastifyRequest } from 'fastify';
import { limitsOf } from '../../platform/config/config.ts';
import type { HttpApp } from '../../platform/http/app.ts';
import { allowEmptyBody, emptyArrayAsNoBody } from '../../platform/http/no-body.ts';
import { parseMoment } from '../../util/moment.ts';
import { createDeliveries } from '../../webhooks/deliveries.ts';
import { createEndpoints } from '../../webhooks/endpoints.ts';
import { renderBody } from '../../webhooks/event-body.ts';
import { queryOf } from '../../webhooks/queue.ts';
import { jsonResponse } from '../openapi/responses.ts';
import { invalid } from '../problems.ts';
import { NoQuery, OrderParams } from '../schemas/common.ts';
import { DEFAULT_PAGE_SIZE } from '../schemas/list-query.ts';
import {
  DeliveriesQuery,
  DeliveryParams,
  DocumentedRecoverBody,
  EndpointParams,
  NoBody,
  OrderDeliveryParams,
  RecoverBody,
  WebhookDelivery,
  WebhookDeliveryList,
  WebhookDeliveryPage,
  WebhookDeliveryWithPayload,
  WebhookRecovery,
} from '../schemas/webhooks.ts';
import type { RouteContext } from './context.ts';
import { asId, ENDPOINT, found } from './webhooks.ts';

const OF_ORDER = '/orders/:orderId/deliveries';

const RESEND = {
  tags: ['webhooks'],
  description:
    'The request has the same `webhook-id` and body as before, and is retried for three more days. A disabled endpoint is enabled again.',
  querystring: NoQuery,
  body: NoBody,
  documentedBody: null,
  response: { 202: jsonResponse('The delivery is pending again.', WebhookDelivery) },
  problems: ['not-found'],
};

/** Shows the deliveries of an endpoint or an order, and sends them again. */
export function addWebhookDeliveryRoutes(app: HttpApp, context: RouteContext): void {
  const { authentication, readOrder, pool, config, documents } = context;
  const { tenantOf } = authentication;
  const endpoints = createEndpoints(pool);
  const deliveries = createDeliveries(pool);

  async function ofOrder(
    request: FastifyRequest,
    { orderId, deliveryId }: Record<'orderId' | 'deliveryId', string>,
  ) {
    const { tenant, id } = await readOrder(request, orderId);
    const all = await deliveries.ofOrder(tenant, id);
    return { tenant, delivery: found(all.find((one) => one.id === deliveryId)) };
  }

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
        ...RESEND,
        operationId: 'resendWebhookDelivery',
        summary: 'Send a delivery again',
        params: DeliveryParams,
      },
      onRequest: allowEmptyBody,
      preValidation: emptyArrayAsNoBody,
    },
    async (request, reply) => {
      const { endpointId, deliveryId } = request.params;
      const delivery = found(
        await deliveries.resend(tenantOf(request), asId(endpointId), asId(deliveryId)),
      );
      return reply.code(202).send(delivery);
    },
  );

  app.post(
    `${ENDPOINT}/recover`,
    {
      config: { access: 'tenant' },
      schema: {
        operationId: 'recoverWebhookEndpoint',
        tags: ['webhooks'],
        summary: 'Send the events that an endpoint has not accepted',
        description:
          'Each event keeps its `webhook-id`, and is retried for three more days. Events are stored for 30 days. A disabled endpoint is enabled again.',
        params: EndpointParams,
        querystring: NoQuery,
        body: RecoverBody,
        documentedBody: DocumentedRecoverBody,
        response: { 202: jsonResponse('The events are queued.', WebhookRecovery) },
        problems: ['not-found'],
      },
    },
    async (request, reply) => {
      const tenant = tenantOf(request);
      const { id } = found(await endpoints.read(tenant, asId(request.params.endpointId)));
      const since = parseMoment(request.body.since)?.from;
      if (since === undefined) throw invalid('body/since is not valid. Its month has no such day.');
      await endpoints.update(tenant, id, { status: 'enabled' });
      return reply.code(202).send({ queued: await deliveries.recover(tenant, id, since) });
    },
  );

  app.get(
    OF_ORDER,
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

  app.get(
    `${OF_ORDER}/:deliveryId`,
    {
      config: { access: 'anyone' },
      schema: {
        operationId: 'readOrderDelivery',
        tags: ['webhooks'],
        summary: 'Read a delivery of an order, with its payload',
        params: OrderDeliveryParams,
        querystring: NoQuery,
        response: { 200: jsonResponse('The delivery.', WebhookDeliveryWithPayload) },
        problems: ['not-found'],
      },
    },
    async (request) => {
      const { delivery } = await ofOrder(request, request.params);
      const payload = await renderBody(queryOf(pool), documents, limitsOf(config), delivery);
      return { ...delivery, payload: found(payload) };
    },
  );

  app.post(
    `${OF_ORDER}/:deliveryId/resend`,
    {
      config: { access: 'anyone' },
      schema: {
        ...RESEND,
        operationId: 'resendOrderDelivery',
        summary: 'Send a delivery of an order again',
        params: OrderDeliveryParams,
      },
      onRequest: allowEmptyBody,
      preValidation: emptyArrayAsNoBody,
    },
    async (request, reply) => {
      const { tenant, delivery } = await ofOrder(request, request.params);
      return reply
        .code(202)
        .send(found(await deliveries.resend(tenant, delivery.endpointId, delivery.id)));
    },
  );
}
