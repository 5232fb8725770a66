/** The payment service in Stripe mode, in this process, and the calls that a worker makes to it. */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type pg from 'pg';
import { Value } from 'typebox/value';
import { startFakeStripe } from '../../support/fake-stripe/server.ts';
import type { FakeStripeOptions } from '../../support/fake-stripe/server.ts';
import { TotalsPageSchema } from '../../../src/domain/payment-contract.ts';
import { parseConfig } from '../../../src/platform/config/config.ts';
import { createLogger } from '../../../src/platform/process/logger.ts';
import { metricsText } from '../../../src/platform/metrics/registry.ts';
import { buildAdapterApp } from '../../../src/services/payment/adapter/app.ts';
import type { TotalsPage } from '../../../src/services/payment/payments.ts';
import { createStripeProvider } from '../../../src/services/payment/stripe/provider.ts';
import { createDatabase } from '../../support/postgres.ts';
import { until } from '../../support/until.ts';

export const TOKEN = 'payment-token';

/** Asks for the totals of every payment. */
export const TOTALS_PATH = '/provider/payments?from=2000-01-01T00:00:00Z&to=2100-01-01T00:00:00Z';

/** An order's money at the fake Stripe, before and after the default charge. */
export const NOTHING = { charges: 0, charged: 0, refunded: 0, held: 0, open: 0 };
export const PAID = { ...NOTHING, charges: 1, charged: 1000 };

export interface Response {
  readonly status: number;
  readonly body: Record<string, unknown>;
  /** The status, and the problem type, `outcome` or `status` field: "402 payment-declined". */
  readonly summary: string;
}

export type StripeService = Awaited<ReturnType<typeof startStripeService>>;

export const newOrder = (): string => `ORD-${randomUUID()}`;

/** @param stripe a stand-in on loopback. */
export async function startStripeService(
  pool: pg.Pool,
  stripe: { readonly url: string; readonly secretKey: string },
  env: Readonly<Record<string, string>> = {},
) {
  let log = '';
  const logger = createLogger('payment', 'info', { write: (line) => void (log += line) });
  const config = parseConfig({
    STRIPE_SECRET_KEY: stripe.secretKey,
    STRIPE_API_URL: stripe.url,
    ...env,
  });
  const deps = { logger, pool, token: TOKEN, faults: false };
  const app = buildAdapterApp(deps, createStripeProvider(config, logger));
  await app.ready();

  async function send(url: string, key?: string, payload?: object, more = {}): Promise<Response> {
    const headers = {
      ...more,
      authorization: `Bearer ${TOKEN}`,
      ...(key && { 'idempotency-key': key }),
    };
    const post = payload && ({ method: 'POST', payload } as const);
    const response = await app.inject({ url, headers, ...post });
    const { statusCode: status } = response;
    const body = response.json<Record<string, string | undefined>>();
    const word = body['type']?.replace('/problems/', '') ?? body['outcome'] ?? body['status'];
    return { status, body, summary: [status, word].join(' ').trim() };
  }
  const pathOf = (orderId: string): string => `/charges/${encodeURIComponent(`${orderId}:pay`)}`;
  const pay =
    (path: string) =>
    (orderId: string, fields: object = {}) => {
      const body = { orderId, amount: 1000, currency: 'EUR', paymentMethod: 'pm_card_visa' };
      return send(path, `${orderId}:pay`, { ...body, ...fields });
    };

  return {
    app,
    send,
    log: () => log,
    charge: pay('/charges'),
    authorize: pay('/authorizations'),
    capture: (orderId: string) => send(`${pathOf(orderId)}/capture`, `${orderId}:cap`, { orderId }),
    compensate: (orderId: string) =>
      send('/refunds', `${orderId}:comp:pay`, { orderId, chargeKey: `${orderId}:pay` }),
    refund: (orderId: string, amount: number, name = 'first') =>
      send(`${pathOf(orderId)}/refunds`, `${orderId}:${name}:refund`, { orderId, amount }),
    read: async (orderId: string) => (await send(pathOf(orderId))).body,
    /** The first page of the provider's payments, newest first. */
    async totals(): Promise<TotalsPage['payments']> {
      const { body, summary } = await send(TOTALS_PATH);
      assert.ok(Value.Check(TotalsPageSchema, body), `${summary}: ${JSON.stringify(body)}`);
      return (body as unknown as TotalsPage).payments;
    },
    /** Such as `charge 1000`. */
    async ledger(orderId: string): Promise<string[]> {
      const { body } = await send(`/ledger?orderId=${orderId}`);
      const entries = body as unknown as { kind: string; amount: number }[];
      return entries.map(({ kind, amount }) => `${kind} ${amount}`);
    },
  };
}

/** Starts the service on a database and a fake Stripe of its own. */
export async function startOnFakeStripe(options?: FakeStripeOptions) {
  const [database, stripe] = await Promise.all([
    createDatabase('payment'),
    startFakeStripe(options),
  ]);
  const service = await startStripeService(database.pool, stripe);
  const stop = async (): Promise<void> => {
    await service.app.close();
    await Promise.all([stripe.close(), database.drop()]);
  };
  return { database, stripe, service, stop };
}

/** Repeats a call as a worker does, while its outcome is unknown. */
export async function definite(call: () => Promise<Response>): Promise<Response> {
  let response: Response | undefined;
  await until(async () => {
    response = await call();
    return response.status < 500 && response.status !== 429;
  });
  return response!;
}

export const alertCount = async (reason: string): Promise<number> =>
  Number(new RegExp(`alerts_total{reason="${reason}"} (\\d+)`).exec(await metricsText())![1]);

const TABLES = [
  'provider_payments',
  'provider_refunds',
  'provider_checkpoint',
  'provider_changes',
  'provider_status',
  'view_versions',
];

/** Copies the adapter's tables. @returns a function that restores the copy. */
export async function backUp(pool: pg.Pool): Promise<() => Promise<void>> {
  const suffix = randomUUID().slice(0, 8);
  const forEach = async (sql: (table: string, copy: string) => string): Promise<void> => {
    await pool.query(TABLES.map((table) => sql(table, `${table}_${suffix}`)).join(';'));
  };
  await forEach((table, copy) => `create table ${copy} as table ${table}`);
  // In this order, the feed loses the rows that the triggers add for the restored refunds.
  return () => forEach((table, copy) => `delete from ${table}; insert into ${table} table ${copy}`);
}
