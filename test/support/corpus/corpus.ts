import { randomUUID } from 'node:crypto';
import bodies from './bodies.json' with { type: 'json' };
import keys from './keys.json' with { type: 'json' };
import requests from './requests.json' with { type: 'json' };

/**
 * Valid and malformed input, with the expected responses. Unit tests and raw socket tests share it.
 *
 * `{{text*n}}` repeats the text n times, and a `%` in it counts from 0. `{{key}}` is a new key for each request, and
 * `{{token}}` is the token.
 */

/** Values of the `Idempotency-Key` header, one per line. Each character is a byte. */
export interface KeyCase {
  readonly what: string;
  readonly values: readonly string[];
  /** The key that is read. */
  readonly reads?: string;
  /** The slug of the problem that the key parser returns. */
  readonly refused?: string;
  /** The response if HTTP cannot carry this value. */
  readonly onTheWire?: string;
}

/** Bodies of `POST /orders`. One that is not rejected places an order. */
export interface BodyCase {
  readonly what: string;
  /** Sent in UTF-8. */
  readonly body?: string;
  /** Replaces `body`. Each character is a byte. */
  readonly bytes?: string;
  readonly refused?: string;
  /** What rejects it: the JSON parser, validation, or the server's size limit. */
  readonly by?: string;
}

/** Whole requests, as changes to a valid order request. Each character is a byte. */
export interface RequestCase {
  readonly what: string;
  /** The request line. */
  readonly line?: string;
  /** By lower-case name; null leaves the header out. */
  readonly headers?: Readonly<Record<string, string | null | undefined>>;
  /** Header lines to append. */
  readonly more?: readonly string[];
  readonly body?: string;
  /** Replaces the whole request. */
  readonly raw?: string;
  /** What follows at once on the same connection. */
  readonly then?: string;
  /** The status and any problem slug of each response on the connection. */
  readonly answers: readonly string[];
  /** Places one order. */
  readonly accepted?: boolean;
  /** The client ends its side at once. */
  readonly end?: boolean;
  /** The client stalls until the request times out. */
  readonly slow?: boolean;
  /** It sends this every half second instead. */
  readonly drip?: string;
  /** The response comes before the request is complete, so the connection closes. */
  readonly unfinished?: boolean;
}

export const KEY_CASES: readonly KeyCase[] = keys;
export const BODY_CASES: readonly BodyCase[] = bodies;
export const REQUEST_CASES: readonly RequestCase[] = requests;

const STATUSES: Readonly<Record<string, number>> = { 'body-too-large': 413 };

/** The response to a rejected key or body. */
export const rejectionOf = (slug: string): string => `${STATUSES[slug] ?? 400} ${slug}`;

/** 36 letters: digits would pass for a card number now and then. */
export const newKey = (): string =>
  randomUUID().replace(/[0-9]/g, (digit) => 'ghijklmnop'[Number(digit)] ?? '');

export function expand(text: string, names: { readonly key?: string; readonly token?: string }) {
  return text
    .replaceAll('{{key}}', names.key ?? 'k')
    .replaceAll('{{token}}', names.token ?? '')
    .replaceAll(/\{\{([^]*?)\*(\d+)\}\}/g, (_, part: string, times: string) =>
      Array.from({ length: Number(times) }, (_none, index) =>
        part.replace('%', String(index)),
      ).join(''),
    );
}

export function bytesOf({ body = '', bytes }: BodyCase): Buffer {
  return bytes === undefined ? Buffer.from(expand(body, {})) : Buffer.from(bytes, 'latin1');
}

/** The bytes of a request. A body that is not text in Latin-1 is given as bytes. */
export function requestOf(
  request: Omit<RequestCase, 'what' | 'answers' | 'body'> & { readonly body?: string | Buffer },
  names: { readonly key: string; readonly token: string },
): Buffer {
  const { line = 'POST /orders HTTP/1.1', headers = {}, more = [], raw, then = '' } = request;
  const { body = '{"userId":"u1","amount":1000}' } = request;
  const latin1 = (text: string): Buffer => Buffer.from(expand(text, names), 'latin1');
  if (raw !== undefined) return latin1(raw + then);
  const content = typeof body === 'string' ? latin1(body) : body;
  const all: Record<string, string | null | undefined> = {
    host: 'x',
    authorization: 'Bearer {{token}}',
    'content-type': 'application/json',
    'idempotency-key': '{{key}}',
    'content-length': String(content.length),
    ...headers,
  };
  const lines = Object.entries(all).flatMap(([name, value]) =>
    value === null || value === undefined ? [] : [`${name}: ${value}`],
  );
  const head = [line, ...lines, ...more, '', ''].join('\r\n');
  return Buffer.concat([latin1(head), content, latin1(then)]);
}
