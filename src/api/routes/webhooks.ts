import type { HttpApp } from '../../platform/http/app.ts';
import { allowEmptyBody, emptyArrayAsNoBody } from '../../platform/http/no-body.ts';
import { Problem } from '../../platform/http/problem.ts';
import { PROTOCOL_PROBLEMS } from '../../platform/http/protocol-problems.ts';
import { MASK, targetOf } from '../../webhooks/credentials.ts';
import type { Target } from '../../webhooks/credentials.ts';
import { createEndpoints, EVENT_TYPES, MAX_ENDPOINTS } from '../../webhooks/endpoints.ts';
import { targetError } from '../../webhooks/targets.ts';
import { jsonResponse } from '../openapi/responses.ts';
import { invalid } from '../problems.ts';
import { NoQuery } from '../schemas/common.ts';
import {
  EndpointBody,
  EndpointChangeBody,
  EndpointParams,
  NoBody,
  WebhookEndpoint,
  WebhookEndpointList,
  WebhookEndpointWithSecret,
} from '../schemas/webhooks.ts';
import type { RouteContext } from './context.ts';

export const ENDPOINT = '/webhook-endpoints/:endpointId';

/** Lets a tenant manage its webhook endpoints. */
export function addWebhookRoutes(
  app: HttpApp,
  { authentication, config, pool }: RouteContext,
): void {
  const { tenantOf } = authentication;
  const endpoints = createEndpoints(pool);

  /** @param current the URL that this one replaces. */
  async function checked(url: string, current?: string): Promise<Target> {
    const error = await targetError(url, { allowPrivate: config.webhookAllowPrivate });
    if (error !== undefined) throw invalid(`body/url ${error}.`);
    const target = targetOf(url);
    // Stored credentials never follow the endpoint to another server.
    if (target.credentials === undefined && !hasSameLogin(url, current)) {
      throw invalid(
        `body/url has ${MASK} in place of credentials, but none are stored for its server. Give the user name and password.`,
      );
    }
    return target;
  }

  app.post(
    '/webhook-endpoints',
    {
      config: { access: 'tenant' },
      schema: {
        operationId: 'createWebhookEndpoint',
        tags: ['webhooks'],
        summary: 'Register a webhook endpoint',
        description: `The endpoint receives the tenant’s events from now on, signed as Standard Webhooks specifies. A tenant can have ${MAX_ENDPOINTS} endpoints. Private, loopback and link-local addresses are rejected unless the server allows them.`,
        querystring: NoQuery,
        body: EndpointBody,
        response: { 201: jsonResponse('The endpoint and its secret.', WebhookEndpointWithSecret) },
      },
    },
    async (request, reply) => {
      const { url, credentials } = await checked(request.body.url);
      const events = [...new Set(request.body.events ?? EVENT_TYPES)];
      const endpoint = await endpoints.create(tenantOf(request), url, events, credentials);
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
    {
      config: { access: 'tenant' },
      schema: {
        operationId: 'listWebhookEndpoints',
        tags: ['webhooks'],
        summary: 'List webhook endpoints, oldest first',
        querystring: NoQuery,
        response: {
          200: jsonResponse('The endpoints, without their secrets.', WebhookEndpointList),
        },
      },
    },
    async (request) => ({
      endpoints: await endpoints.list(tenantOf(request)),
    }),
  );

  app.patch(
    ENDPOINT,
    {
      config: { access: 'tenant' },
      schema: {
        operationId: 'updateWebhookEndpoint',
        tags: ['webhooks'],
        summary: 'Change a webhook endpoint',
        description:
          'An absent field stays as it is. Enabling an endpoint does not send the events that it has missed: recover them.',
        params: EndpointParams,
        querystring: NoQuery,
        body: EndpointChangeBody,
        response: { 200: jsonResponse('The endpoint.', WebhookEndpoint) },
        problems: ['not-found'],
      },
    },
    async (request) => {
      const tenant = tenantOf(request);
      const { url, events, status } = request.body;
      const current = found(await endpoints.read(tenant, asId(request.params.endpointId)));
      const target = url === undefined ? undefined : await checked(url, current.url);
      const change = { ...target, events: events && [...new Set(events)], status };
      return found(await endpoints.update(tenant, current.id, change));
    },
  );

  app.delete(
    ENDPOINT,
    {
      config: { access: 'tenant' },
      schema: {
        operationId: 'deleteWebhookEndpoint',
        tags: ['webhooks'],
        summary: 'Delete a webhook endpoint',
        description: 'Its pending deliveries fail. It takes no body.',
        params: EndpointParams,
        querystring: NoQuery,
        response: { 204: { description: 'The endpoint is deleted.' } },
        problems: ['not-found'],
      },
      onRequest: allowEmptyBody,
      preValidation: emptyArrayAsNoBody,
    },
    async (request, reply) => {
      found(await endpoints.delete(tenantOf(request), asId(request.params.endpointId)));
      return reply.code(204).send();
    },
  );

  app.post(
    `${ENDPOINT}/rotate-secret`,
    {
      config: { access: 'tenant' },
      schema: {
        operationId: 'rotateWebhookSecret',
        tags: ['webhooks'],
        summary: 'Replace an endpoint’s secret',
        description:
          'For 24 hours, each request is signed with both the old and the new secret. Up to four old secrets keep signing.',
        params: EndpointParams,
        querystring: NoQuery,
        body: NoBody,
        documentedBody: null,
        response: {
          200: jsonResponse('The endpoint and its new secret.', WebhookEndpointWithSecret),
        },
        problems: ['not-found'],
      },
      onRequest: allowEmptyBody,
      preValidation: emptyArrayAsNoBody,
    },
    async (request) =>
      found(await endpoints.rotateSecret(tenantOf(request), asId(request.params.endpointId))),
  );
}

function hasSameLogin(url: string, current: string | undefined): boolean {
  return current !== undefined && new URL('/', url).href === new URL('/', current).href;
}

export function found<T>(value: T | undefined): T {
  if (value === undefined) throw new Problem(PROTOCOL_PROBLEMS['not-found']);
  return value;
}

/** Postgres would fail on some text, such as U+0000. */
export const asId = (text: string): string => found(/^[a-z]+_[0-9a-f]{32}$/.exec(text)?.[0]);
