/** Sends requests, and repeats them by the rules in docs/api.md. */
import { invalid, OrderSagaError, problemOf, problemText, slugOf } from './errors.ts';
import {
  certificateProblem,
  fetchOverHttp1,
  isRenderSignal,
  MAX_CERTIFICATE_FAILURES,
  unreachableText,
  withoutCache,
} from './fetching.ts';
import { backoffMs, pause, retryAfterMs, withTimeout } from './timing.ts';
import type { ApiResponse, CallOptions } from './types.ts';

/** The default timeout is longer than the minute of the API's rate limit. */
const DEFAULT_TIMEOUT_MS = 90_000;

/** This timeout is added to the requested wait. The API limits its own waits, and returns 503 within ten seconds. */
const RESPONSE_TIMEOUT_MS = 15_000;

export const NO_JSON: ApiResponse['json'] = Object.freeze({});

export interface ClientOptions extends Omit<CallOptions, 'signal'> {
  /** The API's address, with any path prefix. */
  readonly url: string | URL;
  readonly token: string;
  /** Default: the global `fetch`, which in Node uses HTTP/1.1. */
  readonly fetch?: ((url: string, init: RequestInit) => Promise<Response>) | undefined;
}

export interface RawRequest {
  /** Default `GET`. */
  readonly method?: string | undefined;
  /** The body is sent as JSON. */
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>> | undefined;
  readonly signal?: AbortSignal | undefined;
}

export interface Call<T> extends Pick<RawRequest, 'body'> {
  /** The HTTP method, which a read leaves out. */
  readonly method?: string;
  readonly path: string;
  readonly idempotencyKey?: string;
  readonly waitSeconds?: number;
  /** @returns undefined unless this is the route's result. A proxy may return anything, with any status. */
  readonly read: (response: ApiResponse) => T | undefined;
  /** Looks up the body of a 502 that a proxy may have replaced. */
  readonly findBody?: (options: CallOptions) => Promise<ApiResponse['json'] | undefined>;
}

export interface Connection {
  readonly open: (path: string, request: RawRequest) => Promise<Response>;
  readonly send: (path: string, request: RawRequest) => Promise<ApiResponse>;
  readonly call: <T>(call: Call<T>, options: CallOptions) => Promise<T>;
  readonly timeoutOf: (options: CallOptions) => number;
}

export function connect(client: ClientOptions): Connection {
  const { token } = client;
  const fetchOnce = withoutCache(client.fetch ?? fetchOverHttp1);
  const base = String(client.url).replace(/\/+$/, '');
  if (!/^https?:\/\/[^\s/?#@]+(\/[^?#]*)?$/i.test(base))
    throw invalid('url must be an http or https address, without credentials or a query.');
  if (typeof token !== 'string' || /[^ -~]/.test(token.trim()))
    throw invalid('token must be a string of visible ASCII characters.');

  const open: Connection['open'] = (path, { method = 'GET', body, headers, signal }) =>
    fetchOnce(`${base}${path}`, {
      method,
      headers: {
        authorization: `Bearer ${token}`,
        ...(body !== undefined && { 'content-type': 'application/json' }),
        ...headers,
      },
      body: body === undefined ? null : JSON.stringify(body),
      signal: signal ?? null,
    });
  const send: Connection['send'] = async (path, request) => readResponse(await open(path, request));

  function timeoutOf(options: CallOptions): number {
    const timeoutMs = options.timeoutMs ?? client.timeoutMs ?? DEFAULT_TIMEOUT_MS;
    if (typeof timeoutMs === 'number' && timeoutMs >= 0) return timeoutMs;
    throw invalid('timeoutMs must be a number of at least 0.');
  }

  async function call<T>(request: Call<T>, options: CallOptions): Promise<T> {
    const { path, method, idempotencyKey, waitSeconds = 0, read } = request;
    const { signal } = options;
    const maxRetries = options.maxRetries ?? client.maxRetries ?? Infinity;
    // A copy, so that each attempt sends the same body even if the caller changes theirs.
    const body: unknown = request.body && JSON.parse(JSON.stringify(request.body));
    const deadline = Date.now() + timeoutOf(options);
    let orderId: string | undefined;
    let mayHaveActed = false;
    let isUntrusted = true;
    for (let retries = 0; ; retries += 1) {
      const leftMs = deadline - Date.now();
      // The wait ends before the deadline, so that an open order is a result and not an unknown outcome.
      const wait = Math.max(Math.min(waitSeconds, Math.floor(leftMs / 1_000 - 0.5)), 0);
      const prefer = wait > 0 ? `wait=${wait}` : 'respond-async';
      const headers = {
        ...(idempotencyKey && { 'idempotency-key': idempotencyKey }),
        ...(request.waitSeconds !== undefined && { prefer }),
      };
      let cause: unknown;
      const lastResponse = await withTimeout(
        Math.min(leftMs, RESPONSE_TIMEOUT_MS + wait * 1_000),
        signal,
        (attempt) => send(path, { method, body, headers, signal: attempt }),
      ).catch((error: unknown) => void (cause = error));
      if (isRenderSignal(cause)) throw cause;
      const result = lastResponse && read(lastResponse);
      if (result !== undefined) return result;

      const problem = lastResponse && problemOf(lastResponse);
      orderId = problem?.orderId ?? orderId;
      const details = { problem, lastResponse, idempotencyKey, orderId };
      if (lastResponse && isRejection(lastResponse)) {
        // The API returns 409 and 422 only after it has looked for an earlier attempt.
        const outcomeUnknown = mayHaveActed && ![409, 422].includes(lastResponse.status);
        const caveat = outcomeUnknown
          ? ` An earlier attempt got no result.${unknown(request)}`
          : '';
        const message = `${problemText(lastResponse)}${caveat}`;
        throw new OrderSagaError(slugOf(lastResponse.json), message, {
          ...details,
          outcomeUnknown,
        });
      }
      mayHaveActed ||= method !== undefined && problem?.status !== 429;

      const delayMs = Math.max(backoffMs(retries), retryAfterMs(lastResponse?.headers));
      isUntrusted &&= certificateProblem(cause) !== undefined;
      const isFutile = isUntrusted && retries + 1 >= MAX_CERTIFICATE_FAILURES;
      const isLast = isFutile || retries >= maxRetries || Date.now() + delayMs >= deadline;
      // A single 502 is more likely an outage, which the next attempt outlasts.
      if (lastResponse?.status === 502 && problem === undefined && (retries > 0 || isLast)) {
        const limits = { signal, maxRetries: 0, timeoutMs: Math.max(deadline - Date.now(), 0) };
        const json = await request.findBody?.(limits).catch(() => undefined);
        const found = json && read({ ...lastResponse, json });
        if (found !== undefined) return found;
      }
      if (!isLast) await pause(delayMs, signal);
      if (!isLast && !signal?.aborted) continue;
      if (signal?.aborted) cause = signal.reason;
      const last = lastResponse ? problemText(lastResponse) : unreachableText(cause);
      const attempts = retries > 0 ? ` Gave up after ${retries + 1} attempts.` : '';
      const detour = lastResponse?.redirected ? ' The request was redirected: check the url.' : '';
      const why = signal?.aborted ? 'The call was aborted.' : `${last}${detour}${attempts}`;
      const more = { ...details, cause, outcomeUnknown: true };
      throw new OrderSagaError('outcome-unknown', `${why}${unknown(request)}`, more);
    }
  }

  return { open, send, call, timeoutOf };
}

function unknown({ method, idempotencyKey }: Call<unknown>): string {
  if (idempotencyKey === undefined) return method === undefined ? '' : ' The outcome is unknown.';
  return ` The outcome is unknown: repeat the request with the same body and the idempotency key "${idempotencyKey}".`;
}

/** Whether the API has rejected the request, so that a repeat would not help. */
export function isRejection(response: ApiResponse): boolean {
  const { status, headers, json, redirected } = response;
  // A pause lasts until an operator ends it, and the customer should not wait for that.
  if (status === 503 && slugOf(json) === 'orders-paused') return true;
  // A redirect can drop the token or turn a write into a GET, so the API may have rejected another request.
  if (redirected && ![409, 422].includes(status)) return false;
  if (problemOf(response) === undefined || status >= 500 || [408, 429].includes(status))
    return false;
  const slug = slugOf(json);
  if (slug.startsWith('idempotency-key-')) return true;
  return slug !== 'request-in-progress' && !headers.has('retry-after');
}

/** @throws if the connection ends before the body does. */
export async function readResponse(response: Response): Promise<ApiResponse> {
  const { status, headers, redirected } = response;
  const text = await response.text();
  const head = { status, headers, redirected };
  try {
    const json: unknown = JSON.parse(text);
    return { ...head, json: json && typeof json === 'object' ? (json as typeof NO_JSON) : NO_JSON };
  } catch {
    return { ...head, json: NO_JSON };
  }
}
