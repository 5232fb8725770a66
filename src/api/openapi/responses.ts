/** Builds the entries of a route's `schema.response`. */
import type { OpenAPIV3_1 } from 'openapi-types';
import type { TSchema } from 'typebox';
import { ALL_PROBLEMS } from '../problems.ts';
import { ProblemResponse } from '../schemas/documents.ts';
import type { Header } from './headers.ts';
import {
  EXAMPLE_ORDER_ID,
  EXAMPLE_SAGA_ID,
  headersOfProblem,
  isOutcome,
} from './problem-documents.ts';
import { exampleOf } from './response-examples.ts';

type Links = Record<string, OpenAPIV3_1.LinkObject>;

export interface DeclaredResponse {
  readonly description: string;
  /** `X-Request-Id` and `Cache-Control` are added for you. */
  readonly headers?: readonly Header[];
  readonly content?: Readonly<Record<string, object>>;
  readonly links?: Links;
}

/** Fastify's types check what a handler sends against `schema`. */
interface JsonResponse<Schema> extends DeclaredResponse {
  readonly content: {
    readonly 'application/json': { readonly schema: Schema; readonly example: object | undefined };
  };
}

/** Links to operations on an order. @param pointer the JSON pointer of the order's ID in the response body. */
export const linksTo = (operationIds: readonly string[], pointer = '/orderId'): Links =>
  Object.fromEntries(
    operationIds.map((operationId) => [
      operationId,
      { operationId, parameters: { orderId: `$response.body#${pointer}` } },
    ]),
  );

/** The operations that can follow a read of an order. */
export const AFTER_READ = ['watchOrder', 'cancelOrder', 'wakeOrder', 'retryUndo', 'resolveUndo'];

const ORDER_LINKS = linksTo(['readOrder', 'watchOrder', 'cancelOrder']);

export function jsonResponse<Schema extends TSchema>(
  description: string,
  schema: Schema,
  options: Pick<DeclaredResponse, 'headers' | 'links'> = {},
): JsonResponse<Schema> {
  const example = exampleOf(schema);
  return { description, content: { 'application/json': { schema, example } }, ...options };
}

/** A response that names an order, with links to read, watch and cancel it. */
export function orderResponse<Schema extends TSchema>(
  description: string,
  schema: Schema,
  status: string,
  headers: readonly Header[] = [],
): JsonResponse<Schema> {
  const example = { orderId: EXAMPLE_ORDER_ID, sagaId: EXAMPLE_SAGA_ID, status };
  return {
    description,
    headers,
    content: { 'application/json': { schema, example } },
    links: ORDER_LINKS,
  };
}

/** One response per status, with each of its problems as an example. */
export function problemResponses(slugs: readonly string[]): Record<string, DeclaredResponse> {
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

function problemResponse(slugs: readonly string[]): DeclaredResponse {
  const examples = Object.fromEntries(
    slugs.map((slug) => [slug, { $ref: `#/components/examples/${slug}` }]),
  );
  return {
    description: slugs
      .map((slug) => `- \`${slug}\`: ${ALL_PROBLEMS.get(slug)?.title ?? ''}.`)
      .join('\n'),
    headers: headersOfAll(slugs),
    content: { 'application/problem+json': { schema: ProblemResponse, examples } },
    ...(slugs.every(isOutcome) && { links: ORDER_LINKS }),
  };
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
