import { once } from 'node:events';
import { request } from 'undici';
import type { Service } from '../platform/config.js';
import { addFacts, inSpan, traceHeaders } from '../platform/tracing/tracing.js';

export type Body = Readonly<Record<string, unknown>>;

export interface KeyedPost {
  readonly path: string;
  /** Sent as `Idempotency-Key`. */
  readonly key: string;
  /** The same bytes on every attempt, or the service takes a retry for another request. */
  readonly body: Body;
}

export interface ServiceResponse {
  readonly status: number;
  /** Undefined unless it is a JSON object. */
  readonly body: Body | undefined;
  /** The last part of a `/problems/…` type. */
  readonly problem: string | undefined;
  /** NaN without a usable `Retry-After`. */
  readonly retryAfterMs: number;
}

/** The contract's responses have about 300 bytes. */
const MAX_RESPONSE_BYTES = 65_536;

/** Posts once. It follows no redirect, which could carry the token and the order elsewhere. */
export function post(
  service: Service,
  call: KeyedPost,
  signal: AbortSignal,
): Promise<ServiceResponse> {
  return inSpan(`POST ${call.path}`, { isCall: true }, async () => {
    const responding = request(`${service.url.replace(/\/$/, '')}${call.path}`, {
      method: 'POST',
      headers: {
        'content-type': 'application/json',
        'accept-encoding': 'identity',
        'idempotency-key': call.key,
        ...traceHeaders(),
        ...(service.token !== undefined && { authorization: `Bearer ${service.token}` }),
      },
      body: JSON.stringify(call.body),
      signal,
      // The signal carries the timeout.
      headersTimeout: 0,
      bodyTimeout: 0,
    });
    // undici ignores an abort while it connects.
    const aborted = once(signal, 'abort').then(() => Promise.reject(new Error('aborted')));
    const { statusCode: status, headers, body: stream } = await Promise.race([responding, aborted]);
    addFacts({ 'http.request.method': 'POST', 'http.response.status_code': status });
    const body = await readObject(stream);
    const type = body?.['type'];
    const problem = typeof type === 'string' ? /^\/problems\/(.*)/s.exec(type)?.[1] : undefined;
    // Seconds or an HTTP date (RFC 9110, 10.2.3).
    const retryAfter = headers['retry-after']?.toString() ?? '';
    const isSeconds = /^[0-9]+$/.test(retryAfter);
    const retryAfterMs = isSeconds
      ? Number(retryAfter) * 1_000
      : Date.parse(retryAfter) - Date.now();
    return { status, body, problem, retryAfterMs };
  });
}

async function readObject(stream: AsyncIterable<Uint8Array>): Promise<Body | undefined> {
  const chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of stream) {
    length += chunk.length;
    if (length > MAX_RESPONSE_BYTES) throw new Error('the response is too large');
    chunks.push(chunk);
  }
  try {
    const value: unknown = JSON.parse(Buffer.concat(chunks).toString('utf8'));
    return typeof value === 'object' && value && !Array.isArray(value)
      ? (value as Body)
      : undefined;
  } catch {
    return undefined;
  }
}
