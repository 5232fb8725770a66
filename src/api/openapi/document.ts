import swagger from '@fastify/swagger';
import type { OpenAPIV3_1 } from 'openapi-types';
import { Type } from 'typebox';
import type { HttpApp } from '../../platform/http/app.ts';
import { VERSION } from '../../platform/process/version.ts';
import type { RouteContext } from '../routes/context.ts';
import { component, componentSchemas } from './components.ts';
import { LOCATION_PATTERN, REFUND_LOCATION_PATTERN } from './headers.ts';
import { completeOperation, swaggerSchemaOf } from './operation.ts';
import { addPage, DOCS } from './page.ts';
import { problemExamples } from './problem-documents.ts';
import { jsonResponse } from './responses.ts';
import { WEBHOOK_EVENTS } from './webhook-events.ts';

const DOCUMENT: Partial<OpenAPIV3_1.Document> = {
  openapi: '3.1.1',
  info: {
    title: 'Order Saga',
    version: VERSION,
    summary:
      'An order API that is safe to retry: each idempotency key charges and reserves at most once.',
    description: [
      'Every error is a problem document (RFC 9457). Its `type` identifies the problem, and `GET /problems/{slug}` explains it.',
      'A path accepts the methods shown here. Every GET route except the event stream also accepts HEAD. Any other method returns `405 method-not-allowed` with an `Allow` header.',
      'Under `/orders`, an unknown path returns `404 not-found`, and an unknown parameter is rejected.',
      'A body must be uncompressed JSON of at most 512 KiB and 20 levels of nesting. Ambiguous input is rejected, such as the amount `1999.0` or `"1999"`, or an unknown or repeated field. A request may have 200 headers with 16 KiB in total, and must arrive within 10 seconds.',
      'Each API process allows `RATE_LIMIT_PER_MINUTE` reads per tenant and address, and as many writes.',
    ].join('\n\n'),
    license: { name: 'MIT', identifier: 'MIT' },
  },
  servers: [{ url: '/' }],
  tags: [
    { name: 'orders', description: 'Place, read, cancel and refund orders.' },
    {
      name: 'operators',
      description: 'Retry or resolve stuck compensations and refunds, and pause the checkout.',
    },
    { name: 'webhooks', description: 'Signed events about orders and refunds.' },
    { name: 'events', description: 'The requests that a webhook endpoint receives.' },
    {
      name: 'server',
      description: 'Probes, metrics and documentation. These need no tenant token.',
    },
  ],
  webhooks: WEBHOOK_EVENTS,
  components: {
    securitySchemes: {
      bearer: {
        type: 'http',
        scheme: 'bearer',
        description: 'A tenant’s token, from `API_KEYS` or `order-saga clients add`.',
      },
      operator: {
        type: 'http',
        scheme: 'bearer',
        description:
          'An operator’s token, from `OPERATOR_KEYS` or `order-saga clients add --operator`.',
      },
    },
    examples: problemExamples(),
  },
};

const Document = component(
  'Document',
  Type.Object(
    { openapi: Type.String({ pattern: '^3\\.1\\.' }) },
    { additionalProperties: true, description: 'An OpenAPI 3.1 document.' },
  ),
);

/**
 * Wraps `addRoutes`, and adds the routes' OpenAPI document at `/openapi.json`. `/docs` shows the document as a page
 * that loads nothing from other servers.
 */
export function documented(
  addRoutes: (app: HttpApp) => void,
  { addressOf, config }: Pick<RouteContext, 'addressOf' | 'config'>,
): (app: HttpApp) => void {
  return (app) => {
    const responses = new WeakMap<object, unknown>();
    void app.register(swagger, {
      openapi: { ...DOCUMENT, components: { ...DOCUMENT.components, schemas: componentSchemas() } },
      transform: ({ schema, url, route }) => ({
        url,
        schema: route.schema?.hide ? schema : swaggerSchemaOf(route, responses.get(route)),
      }),
      transformObject: (document) => {
        if (!('openapiObject' in document))
          throw new TypeError('This is not an OpenAPI 3 document.');
        const paths = (document.openapiObject.paths ?? {}) as Record<
          string,
          Record<string, OpenAPIV3_1.OperationObject>
        >;
        for (const path of Object.values(paths)) Object.values(path).forEach(completeOperation);
        return document.openapiObject;
      },
    });
    app.addHook('onRoute', (route) => {
      // The routes of the page come from a plugin, so they are declared here.
      if (route.url.startsWith(DOCS)) route.config = { access: 'public', ...route.config };
      if (route.schema?.response === undefined) return;
      // Fastify must not see response schemas. Its serializer would reorder fields and drop unknown ones.
      const { response, ...schema } = route.schema;
      responses.set(route, response);
      route.schema = schema;
    });
    // The plugin sees only the routes that are added after it has loaded.
    void app.after(() => {
      addRoutes(app);
      app.get(
        '/openapi.json',
        {
          config: { access: 'public' },
          schema: {
            operationId: 'readDocument',
            tags: ['server'],
            summary: 'Read this OpenAPI document',
            response: { 200: jsonResponse('The OpenAPI 3.1 document.', Document) },
          },
        },
        (request) => servedAt(app.swagger(), addressOf(request).base) as OpenAPIV3_1.Document,
      );
      // The UI is registered last, because a plugin gets only the hooks that exist when it is registered.
      addPage(app, config, (document, request) =>
        // The page may call only the origin that it came from.
        servedAt(document, addressOf(request).prefix),
      );
    });
  };
}

/** The document for clients that see the API at `base`. */
function servedAt(document: object, base: string): object {
  if (base === '') return document;
  const text = JSON.stringify({ ...document, servers: [{ url: base }] }, (_name, value: unknown) =>
    value === LOCATION_PATTERN || value === REFUND_LOCATION_PATTERN
      ? value.replace('^', '')
      : value,
  );
  return JSON.parse(text) as object;
}
