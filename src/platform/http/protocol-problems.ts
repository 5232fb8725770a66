import { MAX_BODY_BYTES } from '../../domain/limits.ts';
import type { ProblemType } from './problem.ts';

/** Copies each key of the table into its problem's `slug`. */
export function problemTypes<Slug extends string>(
  table: Readonly<Record<Slug, Omit<ProblemType, 'slug'>>>,
): Readonly<Record<Slug, ProblemType>> {
  const entries = Object.entries<Omit<ProblemType, 'slug'>>(table);
  return Object.fromEntries(entries.map(([slug, type]) => [slug, { slug, ...type }])) as Readonly<
    Record<Slug, ProblemType>
  >;
}

/** The problems that any of the project's HTTP servers may return. */
export const PROTOCOL_PROBLEMS = problemTypes({
  'malformed-request': {
    status: 400,
    title: 'The request is not well-formed HTTP',
    detail: 'Check the request line and the headers, then send the request again.',
  },
  'malformed-json': {
    status: 400,
    title: 'The body is not acceptable JSON',
    detail: 'Send one JSON value in UTF-8, without repeated fields.',
  },
  'validation-failed': {
    status: 400,
    title: 'The request does not match its schema',
    detail: 'Compare the request with the OpenAPI document and send it again.',
  },
  'idempotency-key-missing': {
    status: 400,
    title: 'The Idempotency-Key header is missing',
    detail:
      'Send an Idempotency-Key header with a unique value, such as a UUID. Use the same value for each retry.',
  },
  'idempotency-key-invalid': {
    status: 400,
    title: 'The Idempotency-Key header is invalid',
    detail:
      'Send the header once, with 1 to 255 visible ASCII characters. Double quotes may only enclose the whole key.',
  },
  unauthorized: {
    status: 401,
    title: 'A valid bearer token is required',
    detail: 'Send "Authorization: Bearer <token>" with your token.',
  },
  forbidden: {
    status: 403,
    title: 'The token does not permit this operation',
    detail: 'Use a token that has permission for this operation.',
  },
  'not-found': {
    status: 404,
    title: 'The resource was not found',
    detail: 'Check the path and the id. Resources of other tenants also return 404.',
  },
  'method-not-allowed': {
    status: 405,
    title: 'The path does not accept this method',
    detail: 'Use one of the methods in the Allow header.',
  },
  'request-timeout': {
    status: 408,
    title: 'The request did not arrive in time',
    detail: 'Send the whole request within ten seconds. With a key, repeat it with the same key.',
  },
  'idempotency-key-reused': {
    status: 409,
    title: 'The key was used for another request',
    detail:
      'The first request with this Idempotency-Key had other parameters, and may have taken effect. Repeat it unchanged to get its result.',
  },
  'body-too-large': {
    status: 413,
    title: 'The body is too large',
    detail: `Send the API at most ${MAX_BODY_BYTES / 1_024} KiB.`,
  },
  'unsupported-media-type': {
    status: 415,
    title: 'The media type or encoding is not supported',
    detail: 'Send "Content-Type: application/json" in UTF-8, without a Content-Encoding.',
  },
  'header-too-large': {
    status: 431,
    title: 'The headers are too large',
    detail: 'Send at most 16 KiB of headers, and at most 200 of them.',
  },
  'internal-error': {
    status: 500,
    title: 'The server had an internal error',
    detail: 'The request can be repeated with the same key. If it persists, report the request id.',
  },
  overloaded: {
    status: 503,
    title: 'The server is overloaded',
    detail: 'Repeat the request with the same key after the time in Retry-After.',
  },
  'not-ready': {
    status: 503,
    title: 'This server is not ready',
    detail: 'Fix the failed check, and try again after the time in Retry-After.',
  },
  'store-unavailable': {
    status: 503,
    title: 'The database is unavailable',
    detail:
      'The request may still have taken effect. Repeat it with the same key after the time in Retry-After.',
  },
});
