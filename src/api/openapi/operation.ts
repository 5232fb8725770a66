/** Derives from a route's declaration the parts of its operation that @fastify/swagger cannot. */
import type { FastifySchema, RouteOptions } from 'fastify';
import type { OpenAPIV3_1 } from 'openapi-types';
import { PROBES } from '../../platform/http/connections.ts';
import { policyOf } from '../hooks/route-policy.ts';
import type { Access, RoutePolicy } from '../hooks/route-policy.ts';
import { HEADERS, REQUEST_HEADERS } from './headers.ts';
import type { Header, HeaderName } from './headers.ts';
import { QUERY_TYPES } from './query-types.ts';
import { problemResponses } from './responses.ts';
import type { DeclaredResponse } from './responses.ts';

declare module 'fastify' {
  interface FastifySchema {
    /** The slugs of the route's own problems. Those that follow from its method and policy are added. */
    problems?: readonly string[];
    headerParameters?: readonly OpenAPIV3_1.ParameterObject[];
    /**
     * What the document shows in place of `body`. Use null for an optional body, because many generated clients
     * require any body that the document shows.
     */
    documentedBody?: object | null;
    /** What the `Location` header names, if that is not an order. */
    location?: OpenAPIV3_1.HeaderObject;
  }
}

/** The security schemes that each access rule accepts. */
const SCHEMES: Readonly<Record<Access, readonly string[]>> = {
  public: [],
  custom: [],
  tenant: ['bearer'],
  operator: ['operator'],
  anyone: ['bearer', 'operator'],
};

/** The schema that @fastify/swagger reads. It copies `x-declared` into the operation, for `completeOperation`. */
export function swaggerSchemaOf(
  route: RouteOptions,
  declared: FastifySchema['response'],
): FastifySchema {
  const schema = route.schema ?? {};
  const policy = policyOf(route);
  const all = {
    ...(declared as Record<string, DeclaredResponse>),
    ...problemResponses(problemsOf(route, policy)),
  };
  const keyHeaders = policy.requiresKey
    ? [REQUEST_HEADERS.IdempotencyKey, REQUEST_HEADERS.Prefer]
    : [];
  const extension: Extension = {
    'x-declared': {
      parameters: [...keyHeaders, ...(schema.headerParameters ?? [])],
      responses: Object.fromEntries(
        Object.entries(all).map(([status, response]) => [
          status,
          responseObject(response, policy, schema),
        ]),
      ),
    },
  };
  return {
    ...schema,
    ...extension,
    ...(schema.documentedBody !== undefined && { body: schema.documentedBody }),
    security: SCHEMES[policy.access].map((scheme) => ({ [scheme]: [] })),
  };
}

/** @fastify/swagger's own conversion cannot mark a response header as required, or keep media without a schema. */
interface Extension {
  'x-declared'?: Required<Pick<OpenAPIV3_1.OperationObject, 'parameters' | 'responses'>>;
}

/** Moves the header parameters and the responses from `x-declared` to their places. */
export function completeOperation(operation: OpenAPIV3_1.OperationObject & Extension): void {
  const { parameters = [], responses = {} } = operation['x-declared'] ?? {};
  delete operation['x-declared'];
  const derived = (operation.parameters ?? []) as OpenAPIV3_1.ParameterObject[];
  Object.assign(operation, { parameters: [...derived.map(withType), ...parameters], responses });
}

function withType(parameter: OpenAPIV3_1.ParameterObject): OpenAPIV3_1.ParameterObject {
  const schema = parameter.in === 'query' ? QUERY_TYPES[parameter.name] : undefined;
  return schema === undefined ? parameter : { ...parameter, schema };
}

function problemsOf({ method, url, schema }: RouteOptions, policy: RoutePolicy): string[] {
  const when = (condition: boolean, ...slugs: string[]): string[] => (condition ? slugs : []);
  const { access, limitBy, requiresKey, writes } = policy;
  return [
    'malformed-request',
    'request-timeout',
    'header-too-large',
    'internal-error',
    ...when(limitBy !== 'none', 'rate-limited'),
    ...when(!PROBES.has(url), 'overloaded'),
    ...when(schema?.querystring !== undefined || schema?.body !== undefined, 'validation-failed'),
    // Tokens may be stored in Postgres.
    ...when(SCHEMES[access].length > 0, 'unauthorized', 'store-unavailable'),
    ...when(SCHEMES[access].length === 1 || (access === 'anyone' && writes), 'forbidden'),
    ...when(method !== 'GET', 'malformed-json', 'body-too-large', 'unsupported-media-type'),
    ...when(
      requiresKey,
      'idempotency-key-missing',
      'idempotency-key-invalid',
      'idempotency-key-reused',
    ),
    ...(schema?.problems ?? []),
  ];
}

function responseObject(
  { headers = [], ...response }: DeclaredResponse,
  { noStore }: RoutePolicy,
  { location }: FastifySchema,
): OpenAPIV3_1.ResponseObject {
  const names: Header[] = [
    'X-Request-Id',
    ...(noStore ? ['Cache-Control' as const] : []),
    ...headers,
  ];
  const known = { ...HEADERS, ...(location && { Location: location }) };
  const entries = names.map((header) => {
    const name = header.replace(/\?$/, '') as HeaderName;
    return [name, { ...known[name], required: name === header }] as const;
  });
  const { description, ...rest } = response;
  return { description, headers: Object.fromEntries(entries), ...rest };
}
