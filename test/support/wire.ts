import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { OpenAPIV3_1 } from 'openapi-types';
import { conformanceTo } from './conformance.ts';
import type { Conformance } from './conformance.ts';
import { until } from './until.ts';

/** An HTTP response with its body read. */
export interface WireResponse {
  readonly status: number;
  readonly headers: Headers;
  readonly text: string;
  readonly json: Record<string, unknown>;
}

/** The parts that a replay must repeat. */
export const bytesOf = ({ status, text, headers }: WireResponse) => [
  status,
  text,
  headers.get('location'),
  headers.get('content-type'),
];

export interface PostOptions {
  readonly key?: string;
  readonly token?: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** Base address of another API process. */
  readonly api?: string;
}

interface LedgerLine {
  readonly kind: string;
  readonly key: string;
  readonly orderId: string;
  readonly amount: number;
  readonly items?: readonly { readonly sku: string; readonly quantity: number }[];
}

export interface SeenCall {
  readonly operation: string;
  readonly key: string;
  readonly effect: boolean;
  readonly status: number | null;
  /** When it arrived, ISO 8601. */
  readonly at: string;
}

/** A downstream service as a test sees it over HTTP. */
export interface ServiceProbe {
  readonly ledger: (orderId: string) => Promise<readonly LedgerLine[]>;
  readonly kinds: (orderId: string) => Promise<readonly string[]>;
  readonly calls: (orderId: string) => Promise<readonly SeenCall[]>;
  /** Replaces the faults; held calls stay held. */
  readonly faults: (faults: readonly object[]) => Promise<void>;
  /** Lets held calls take effect. */
  readonly release: () => Promise<number>;
  readonly json: (path: string, init?: RequestInit) => Promise<Record<string, unknown>>;
}

export interface SendOptions {
  readonly token?: string;
  readonly body?: object | string;
  readonly headers?: Readonly<Record<string, string>>;
}

/** A client of the API. It checks every response against the OpenAPI document. */
export interface ApiClient {
  /** `POST /orders`, under a new key unless one is given. */
  readonly post: (body: object | string, options?: PostOptions) => Promise<WireResponse>;
  /** Any other POST, with a JSON body if one is given. */
  readonly send: (path: string, options?: SendOptions) => Promise<WireResponse>;
  readonly get: (path: string, token?: string) => Promise<WireResponse>;
}

export function apiClient(url: string): ApiClient {
  return {
    post: (body, { api = url, key = randomUUID(), headers, ...options } = {}) =>
      request('POST', `${api}/orders`, {
        ...options,
        body,
        headers: { ...(key !== '' && { 'idempotency-key': key }), ...headers },
      }),
    send: (path, options = {}) => request('POST', url + path, options),
    get: (path, token) => request('GET', url + path, token === undefined ? {} : { token }),
  };
}

/** Whether a URL responds with a success. */
export const isUp = async (url: string): Promise<boolean> =>
  (await unlessLost(fetch(url)))?.ok === true;

/** The metrics of the process on a local port. */
export async function metricsAt(port: string | number | undefined): Promise<string> {
  const response = await fetch(`http://127.0.0.1:${port ?? ''}/metrics`);
  assert.equal(response.status, 200);
  return response.text();
}

/** Repeats a request as a client should: on 503 and on a lost connection, with the same key. */
export async function retried(request: () => Promise<WireResponse>): Promise<WireResponse> {
  let response: WireResponse | undefined;
  await until(async () => {
    response = await unlessLost(request());
    return response !== undefined && response.status !== 503;
  });
  return response!;
}

/**
 * Returns undefined if the connection was lost, which a retry may fix. Any other error is thrown, such as a response
 * that violates the OpenAPI document.
 */
export async function unlessLost<T>(response: Promise<T>): Promise<T | undefined> {
  try {
    return await response;
  } catch (error) {
    // `fetch` reports a lost connection as a TypeError with the socket's error as its cause.
    if (error instanceof TypeError && error.cause !== undefined) return undefined;
    throw error;
  }
}

async function request(method: string, url: string, options: SendOptions): Promise<WireResponse> {
  const { token = 'demo-token', body, headers } = options;
  const response = await fetch(url, {
    method,
    headers: {
      authorization: `Bearer ${token}`,
      ...(body !== undefined && { 'content-type': 'application/json' }),
      ...headers,
    },
    ...(body !== undefined && { body: typeof body === 'string' ? body : JSON.stringify(body) }),
  });
  const text = await response.text();
  const { origin, pathname, search } = new URL(response.url);
  (await conformance(origin))?.({
    method,
    path: pathname + search,
    status: response.status,
    header: (name) => response.headers.get(name),
    body: text,
  });
  const json = JSON.parse(text) as Record<string, unknown>;
  return { status: response.status, headers: response.headers, text, json };
}

/** By origin, because two builds may run side by side. */
const documents = new Map<string, Promise<Conformance | undefined>>();

/** Makes the next response fetch the OpenAPI document again, as another build now serves this origin. */
export function forgetDocument(origin: string): void {
  documents.delete(origin);
}

/** Checks every response against its API's document; undefined if the API went down before it served that. */
async function conformance(origin: string): Promise<Conformance | undefined> {
  const fetching =
    documents.get(origin) ??
    unlessLost(documentOf(origin)).then((document) => document && conformanceTo(document));
  documents.set(origin, fetching);
  let held: Conformance | undefined;
  try {
    held = await fetching;
  } finally {
    if (held === undefined) forgetDocument(origin);
  }
  return held;
}

async function documentOf(origin: string): Promise<OpenAPIV3_1.Document> {
  const response = await fetch(`${origin}/openapi.json`);
  assert.equal(response.status, 200, '/openapi.json');
  return (await response.json()) as OpenAPIV3_1.Document;
}

/** A client for a service's inspection and fault routes. */
export function probe(url: string, token?: string): ServiceProbe {
  const json = async (path: string, init?: RequestInit): Promise<Record<string, unknown>> => {
    const response = await fetch(`${url}${path}`, {
      ...init,
      headers: {
        'content-type': 'application/json',
        ...(token && { authorization: `Bearer ${token}` }),
      },
    });
    const text = await response.text();
    assert.ok(response.ok, `${path} returned ${response.status}: ${text}`);
    return (text === '' ? {} : JSON.parse(text)) as Record<string, unknown>;
  };
  const list = async <T>(path: string): Promise<readonly T[]> =>
    (await json(path)) as unknown as readonly T[];
  return {
    json,
    ledger: (orderId) => list(`/ledger?orderId=${orderId}`),
    kinds: async (orderId) =>
      (await list<LedgerLine>(`/ledger?orderId=${orderId}`)).map(({ kind }) => kind),
    calls: (orderId) => list(`/calls?orderId=${orderId}`),
    faults: async (faults) => {
      await json('/faults', { method: 'PUT', body: JSON.stringify(faults) });
    },
    release: async () => {
      const { released } = await json('/faults/release', { method: 'POST', body: '{}' });
      return Number(released);
    },
  };
}
