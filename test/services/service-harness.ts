import type { AddressInfo } from 'node:net';
import { pino } from 'pino';
import type { HttpApp } from '../../src/platform/http/app.ts';
import type { ServiceDeps } from '../../src/services/service-app.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';

/** `body` is the parsed JSON, or an empty object if there was none. */
export interface ServiceResponse {
  readonly status: number;
  readonly body: Record<string, unknown>;
  readonly headers: Record<string, unknown>;
}

export interface LedgerEntry {
  readonly kind: string;
  readonly key: string;
  readonly orderId: string;
  readonly items?: readonly { readonly sku: string; readonly quantity: number }[];
  /** ISO 8601. */
  readonly createdAt: string;
}

export interface CallRecord {
  readonly operation: string;
  readonly key: string;
  readonly orderId: string;
  readonly effect: boolean;
  readonly status: number | null;
  readonly at: string;
}

export type ServiceUnderTest = Awaited<ReturnType<typeof startService>>;

/** Starts a service with its own database on a free port, and returns helpers to call it. */
export async function startService(
  name: 'payment' | 'inventory',
  build: (deps: ServiceDeps) => HttpApp,
  options: { readonly token?: string; readonly faults?: boolean } = {},
) {
  const database: TestDatabase = await createDatabase(name);
  const logger = pino({ level: 'silent' });
  const app = build({
    logger,
    pool: database.pool,
    token: options.token,
    faults: options.faults ?? true,
  });
  await app.listen({ host: '127.0.0.1', port: 0 });
  const { port } = app.server.address() as AddressInfo;

  const send = async (
    method: 'GET' | 'POST' | 'PUT' | 'DELETE',
    url: string,
    body?: unknown,
    headers: Record<string, string> = {},
  ): Promise<ServiceResponse> => {
    const payload = body === undefined ? {} : { payload: body as object };
    const response = await app.inject({ method, url, headers, ...payload });
    const parsed = response.body === '' ? {} : response.json<Record<string, unknown>>();
    return { status: response.statusCode, body: parsed, headers: response.headers };
  };
  const list = async <T>(path: string): Promise<readonly T[]> =>
    (await send('GET', path)).body as unknown as readonly T[];

  return {
    app,
    port,
    pool: database.pool,
    databaseUrl: database.url,
    send,
    post: (url: string, key: string, body: unknown) =>
      send('POST', url, body, { 'idempotency-key': key }),
    /** Posts over a real connection, for tests that cut it. */
    postOnWire: (url: string, key: string, body: unknown, signal?: AbortSignal) =>
      fetch(`http://127.0.0.1:${port}${url}`, {
        method: 'POST',
        headers: { 'content-type': 'application/json', 'idempotency-key': key },
        body: JSON.stringify(body),
        ...(signal === undefined ? {} : { signal }),
      }),
    setFaults: (...faults: readonly object[]) => send('PUT', '/faults', faults),
    entries: (orderId: string) => list<LedgerEntry>(`/ledger?orderId=${orderId}`),
    kinds: async (orderId: string) =>
      (await list<LedgerEntry>(`/ledger?orderId=${orderId}`)).map(({ kind }) => kind),
    calls: (orderId: string) => list<CallRecord>(`/calls?orderId=${orderId}`),
    stop: async () => {
      await app.close();
      await database.drop();
    },
  };
}

export const slugOf = ({ body }: ServiceResponse): string =>
  typeof body['type'] === 'string' ? body['type'].replace('/problems/', '') : '';
