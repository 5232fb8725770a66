import type { FastifyReply, FastifyRequest } from 'fastify';
import type pg from 'pg';
import type { HttpApp } from '../../platform/http/app.js';
import { forgetTypeOfNoBody } from '../../platform/http/no-body.js';
import { Problem } from '../../platform/http/problem.js';
import { PROTOCOL_PROBLEMS } from '../../platform/http/protocol-problems.js';
import { createDeliveries } from '../../webhooks/deliveries.js';
import { createEndpoints, EVENT_TYPES, MAX_ENDPOINTS } from '../../webhooks/endpoints.js';
import { targetError } from '../../webhooks/targets.js';
import type { Authentication } from '../hooks/auth.js';
import type { ReadOrder } from '../orders/read-order.js';
import { DEFAULT_PAGE_SIZE } from '../schemas/list-query.js';
import { NoQuery, OrderParams } from '../schemas/common.js';
import {
  DeliveriesQuery,
  DeliveryParams,
  EndpointBody,
  EndpointParams,
  NoBody,
} from '../schemas/webhooks.js';

export interface WebhookDependencies {
  readonly authentication: Authentication;
  readonly readOrder: ReadOrder;
  readonly pool: pg.Pool;
  readonly allowPrivate: boolean;
}

const ENDPOINT = '/webhook-endpoints/:endpointId';

/** `/webhook-endpoints` for tenants, and `GET /orders/{orderId}/deliveries` for tenants and operators. */
export function addWebhookRoutes(app: HttpApp, dependencies: WebhookDependencies): void {
  const { authentication, readOrder, pool, allowPrivate } = dependencies;
  const { tenantOf } = authentication;
  const endpoints = createEndpoints(pool);
  const deliveries = createDeliveries(pool);
  const onRequest = [noStore, authentication.requireTenant];
  const withoutBody = [...onRequest, forgetTypeOfNoBody];

  app.post(
    '/webhook-endpoints',
    { schema: { querystring: NoQuery, body: EndpointBody }, onRequest },
    async (request, reply) => {
      const { url, events = EVENT_TYPES } = request.body;
      const error = await targetError(url, { allowPrivate });
      if (error !== undefined) throw invalid(`body/url ${error}.`);
      const endpoint = await endpoints.create(tenantOf(request), url, [...new Set(events)]);
      if (endpoint === undefined) {
        throw invalid(
          `A tenant can have at most ${MAX_ENDPOINTS} webhook endpoints. Delete one first.`,
        );
      }
      return reply.code(201).send(endpoint);
    },
  );

  app.get(
    '/webhook-endpoints',
    { schema: { querystring: NoQuery }, onRequest },
    async (request) => ({
      endpoints: await endpoints.list(tenantOf(request)),
    }),
  );

  app.delete(
    ENDPOINT,
    { schema: { params: EndpointParams, querystring: NoQuery }, onRequest: withoutBody },
    async (request, reply) => {
      found(await endpoints.delete(tenantOf(request), asId(request.params.endpointId)));
      return reply.code(204).send();
    },
  );

  app.post(
    `${ENDPOINT}/rotate-secret`,
    {
      schema: { params: EndpointParams, querystring: NoQuery, body: NoBody },
      onRequest: withoutBody,
    },
    async (request) =>
      found(await endpoints.rotateSecret(tenantOf(request), asId(request.params.endpointId))),
  );

  app.get(
    `${ENDPOINT}/deliveries`,
    { schema: { params: EndpointParams, querystring: DeliveriesQuery }, onRequest },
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
      schema: { params: DeliveryParams, querystring: NoQuery, body: NoBody },
      onRequest: withoutBody,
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
      schema: { params: OrderParams, querystring: NoQuery },
      onRequest: authentication.requireAnyone,
    },
    async (request) => {
      const { tenant, id } = await readOrder(request, request.params.orderId);
      return { deliveries: await deliveries.ofOrder(tenant, id) };
    },
  );
}

// eslint-disable-next-line @typescript-eslint/require-await -- asynchronous like the hooks beside it
async function noStore(_request: FastifyRequest, reply: FastifyReply): Promise<void> {
  void reply.header('cache-control', 'no-store');
}

const invalid = (detail: string): Problem =>
  new Problem(PROTOCOL_PROBLEMS['validation-failed'], { detail });

function found<T>(value: T | undefined): T {
  if (value === undefined) throw new Problem(PROTOCOL_PROBLEMS['not-found']);
  return value;
}

/** Postgres would fail on some text, such as U+0000. */
const asId = (text: string): string => found(/^[a-z]+_[0-9a-f]{32}$/.exec(text)?.[0]);
