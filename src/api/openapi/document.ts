import swagger from '@fastify/swagger';
import swaggerUi from '@fastify/swagger-ui';
import type { OpenAPIV3_1 } from 'openapi-types';
import type { HttpApp } from '../../platform/http/app.js';
import { VERSION } from '../../platform/version.js';
import type { AddressOf } from '../hooks/public-url.js';
import { RESPONSE_SCHEMAS } from './components.js';
import { LOCATION_PATTERN, REFUND_LOCATION_PATTERN } from './headers.js';
import type { Operation } from './operation.js';
import { OPERATIONS } from './operations.js';
import { problemExamples } from './problem-documents.js';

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
    ].join('\n\n'),
    license: { name: 'MIT', identifier: 'MIT' },
  },
  servers: [{ url: '/' }],
  tags: [
    { name: 'orders', description: 'Place, read, cancel and refund orders.' },
    { name: 'operators', description: 'Retry or resolve stuck compensations and refunds.' },
    { name: 'webhooks', description: 'Signed events about orders and refunds.' },
    {
      name: 'server',
      description: 'Probes, metrics and documentation. These need no tenant token.',
    },
  ],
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
    schemas: RESPONSE_SCHEMAS as Record<string, OpenAPIV3_1.SchemaObject>,
  },
};

/**
 * Adds to routes their document at `/openapi.json` and a page of it at `/docs`, which needs no other server.
 *
 * Parameters and bodies come from the routes' request schemas. The routes have no response schemas, because
 * Fastify would serialize by them, drop unknown fields, and so change the bytes of a replay.
 */
export function documented(
  addRoutes: (app: HttpApp) => void,
  addressOf: AddressOf,
): (app: HttpApp) => void {
  return (app) => {
    void app.register(swagger, {
      openapi: DOCUMENT,
      transformObject: (document) => {
        if (!('openapiObject' in document)) throw new TypeError('This is no OpenAPI 3 document.');
        return completed(document.openapiObject as OpenAPIV3_1.Document);
      },
    });
    // Only when that is loaded: it sees no route that was there before it.
    void app.after(() => {
      addRoutes(app);
      app.get('/openapi.json', (request) => servedAt(app.swagger(), addressOf(request).base));
      // Last, for it has the hooks that are there when it is registered.
      void app.register(swaggerUi, {
        routePrefix: '/docs',
        // Without the bar on top, which is for documents from elsewhere.
        uiConfig: { layout: 'BaseLayout' },
        // The page may call only the origin that it came from.
        transformSpecification: (document, request) =>
          servedAt(document, addressOf(request).prefix),
        transformSpecificationClone: false,
        theme: { title: 'Order Saga' },
      });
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

/** Adds to the operations what their routes do not say. One that nobody has described stays as it is. */
function completed(document: OpenAPIV3_1.Document): OpenAPIV3_1.Document {
  for (const [route, operation] of Object.entries(OPERATIONS)) {
    const [method = '', url = ''] = route.split(' ');
    const path = document.paths?.[url.replaceAll(/:(\w+)/g, '{$1}')];
    const operations = path as Partial<Record<string, OpenAPIV3_1.OperationObject>> | undefined;
    const generated = operations?.[method.toLowerCase()];
    if (generated === undefined) continue;
    if (operation.hidesBody) delete generated.requestBody;
    Object.assign(generated, documentOf(operation, generated));
  }
  return document;
}

function documentOf(
  operation: Operation,
  { parameters = [] }: OpenAPIV3_1.OperationObject,
): OpenAPIV3_1.OperationObject {
  const { operationId, tag, summary, description, security = [], headers = [] } = operation;
  return {
    operationId,
    tags: [tag],
    summary,
    ...(description !== undefined && { description }),
    security: security.map((scheme) => ({ [scheme]: [] })),
    parameters: [...parameters, ...headers],
    responses: operation.responses,
  };
}
