import type { OpenAPIV3_1 } from 'openapi-types';
import { ALL_PROBLEMS } from '../problems.js';
import { EXAMPLE_ORDER_ID, EXAMPLE_SAGA_ID } from './components.js';
import type { SchemaName } from './components.js';
import { HEADERS, REFUND_LOCATION_PATTERN } from './headers.js';
import type { Header, HeaderName } from './headers.js';
import { headersOfProblem, isOutcome } from './problem-documents.js';

type Response = OpenAPIV3_1.ResponseObject;
export type Responses = Readonly<Record<string, Response>>;

/** Links to the operations on the order that a response names. */
const linksTo = (
  operationIds: readonly string[],
  orderId: string,
): Record<string, OpenAPIV3_1.LinkObject> =>
  Object.fromEntries(
    operationIds.map((operationId) => [operationId, { operationId, parameters: { orderId } }]),
  );

const ORDER_LINKS = linksTo(['readOrder', 'watchOrder', 'cancelOrder'], '$response.body#/orderId');

const NEXT = ['watchOrder', 'cancelOrder', 'retryUndo', 'resolveUndo'];
export const LINKS_OF_ORDER = linksTo(NEXT, '$response.body#/orderId');
export const LINKS_OF_LIST = linksTo(['readOrder', ...NEXT], '$response.body#/orders/0/orderId');

/** A JSON response. */
export function jsonResponse(
  description: string,
  schema: SchemaName,
  headers: readonly Header[] = [],
  links?: Record<string, OpenAPIV3_1.LinkObject>,
): Response {
  const media = { schema: { $ref: `#/components/schemas/${schema}` } };
  const described = response(description, headers, { 'application/json': media });
  return links === undefined ? described : { ...described, links };
}

/** Server-sent events. With a schema, generated clients would parse the whole stream as one event. */
export function eventResponse(description: string, headers: readonly Header[] = []): Response {
  return response(description, headers, { 'text/event-stream': {} });
}

/** A plain-text response. */
export function textResponse(description: string, headers: readonly Header[] = []): Response {
  return response(description, headers, { 'text/plain': { schema: { type: 'string' } } });
}

/** A response without a body. */
export const emptyResponse = (description: string, headers: readonly Header[] = []): Response =>
  response(description, headers);

/** A response that names an order, with links to read, watch and cancel it. */
export function orderResponse(
  description: string,
  schema: SchemaName,
  status: string,
  headers: readonly Header[],
): Response {
  const media = {
    schema: { $ref: `#/components/schemas/${schema}` },
    example: { orderId: EXAMPLE_ORDER_ID, sagaId: EXAMPLE_SAGA_ID, status },
  };
  const described = response(description, headers, { 'application/json': media });
  return { ...described, links: ORDER_LINKS };
}

/** One response per status, with each of its problems as an example. */
export function problems(slugs: readonly string[]): Responses {
  const byStatus = new Map<number, string[]>();
  for (const slug of slugs) {
    const status = ALL_PROBLEMS.get(slug)?.status;
    if (status === undefined) throw new TypeError(`There is no problem "${slug}".`);
    byStatus.set(status, [...(byStatus.get(status) ?? []), slug]);
  }
  return Object.fromEntries(
    [...byStatus].map(([status, ofStatus]) => [String(status), problemResponse(ofStatus)]),
  );
}

/** The same responses, with a `Location` that names a refund. */
export function atRefund(responses: Responses): Responses {
  const located = {
    description: 'The URL of the refund.',
    schema: { type: 'string', pattern: REFUND_LOCATION_PATTERN },
  };
  return Object.fromEntries(
    Object.entries(responses).map(([status, one]) => {
      const location = one.headers?.['Location'];
      const headers = {
        ...one.headers,
        ...(location && { Location: { ...location, ...located } }),
      };
      return [status, { ...one, headers } as Response];
    }),
  );
}

function problemResponse(slugs: readonly string[]): Response {
  const media: OpenAPIV3_1.MediaTypeObject = {
    schema: { $ref: '#/components/schemas/Problem' },
    examples: Object.fromEntries(
      slugs.map((slug) => [slug, { $ref: `#/components/examples/${slug}` }]),
    ),
  };
  const description = slugs
    .map((slug) => `- \`${slug}\`: ${ALL_PROBLEMS.get(slug)?.title ?? ''}.`)
    .join('\n');
  const described = response(description, headersOfAll(slugs), {
    'application/problem+json': media,
  });
  return slugs.every(isOutcome) ? { ...described, links: ORDER_LINKS } : described;
}

/** A header that only some problems of a status have may be missing from a response of that status. */
function headersOfAll(slugs: readonly string[]): readonly Header[] {
  const ofEach = slugs.map((slug) => headersOfProblem(slug));
  return [...new Set(ofEach.flat())].map((name) =>
    name.endsWith('?') || ofEach.every((headers) => headers.includes(name))
      ? name
      : (`${name}?` as Header),
  );
}

function response(
  description: string,
  headers: readonly Header[],
  content?: Response['content'],
): Response {
  return {
    description,
    headers: Object.fromEntries(
      ['X-Request-Id' as const, ...headers].map((header) => {
        const required = !header.endsWith('?');
        const name = header.replace(/\?$/, '') as HeaderName;
        return [name, { ...HEADERS[name], required }];
      }),
    ),
    ...(content && { content }),
  };
}
