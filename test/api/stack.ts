import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { Context } from '@temporalio/activity';
import { Client } from '@temporalio/client';
import type { WorkflowClientInterceptor } from '@temporalio/client';
import { ApplicationFailure } from '@temporalio/common';
import type { InjectOptions } from 'fastify';
import type { OpenAPIV3_1 } from 'openapi-types';
import type pg from 'pg';
import type { Activities } from '../../src/activities/index.ts';
import { buildApp } from '../../src/api/app.ts';
import { FAILURES } from '../../src/domain/failures.ts';
import { createClientStore } from '../../src/platform/tokens/client-store.ts';
import type { TokenLimits } from '../../src/platform/tokens/client-store.ts';
import { parseConfig } from '../../src/platform/config/config.ts';
import type { Config } from '../../src/platform/config/config.ts';
import type { HttpApp } from '../../src/platform/http/app.ts';
import { freePort } from '../../src/platform/http/free-port.ts';
import { createLogger } from '../../src/platform/process/logger.ts';
import { connectTemporal } from '../../src/platform/temporal/connect.ts';
import { registerSearchAttributes } from '../../src/platform/temporal/search-attributes.ts';
import { digestOfToken, mintToken } from '../../src/platform/tokens/tokens.ts';
import { pending } from '../../src/saga/common/index.ts';
import { listenForOutcomes } from '../../src/saga/postgres/index.ts';
import { withAddedActivities } from '../support/added-steps.ts';
import { conformanceTo } from '../support/conformance.ts';
import type { Conformance } from '../support/conformance.ts';
import { boundOrders } from '../support/orders.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { sharedTemporal } from '../support/temporal.ts';
import { startWorkflowWorker } from '../support/workflow-worker.ts';

export interface ApiResponse {
  readonly status: number;
  readonly headers: Readonly<Record<string, string | undefined>>;
  readonly body: string;
  /** Empty if the body is not a JSON object. */
  readonly json: Readonly<Record<string, unknown>>;
}

export interface Post {
  readonly key?: string;
  readonly body?: unknown;
  readonly headers?: Readonly<Record<string, string>>;
  readonly token?: string;
  readonly url?: string;
}

export interface Rows {
  readonly claims: number;
  readonly orders: number;
}

export interface StackOptions {
  readonly config?: Partial<Config>;
  /** Address of Temporal as the API sees it. */
  readonly temporalAddress?: string;
  /** Postgres as the API sees it. */
  readonly pool?: (database: TestDatabase) => Promise<pg.Pool>;
  /** Runs after a request writes its idempotency record, and before it starts its workflow. */
  readonly beforeStart?: (workflowId: string) => Promise<void>;
}

/** The amounts that the fake payment service does not refund. */
export const REFUND_AMOUNTS = { rejected: 13, stuck: 17 };

export const A_BODY = { userId: 'u1', amount: 1000 };

export type ApiStack = Awaited<ReturnType<typeof startApi>>;

/** Starts the API with its own database and task queue. It has no worker until the test starts one. */
export async function startApi(options: StackOptions = {}) {
  const { address } = await sharedTemporal();
  const database = await createDatabase('orders');
  const direct = connectTemporal({ connectionOptions: { address } });
  await registerSearchAttributes(direct.client.connection, 'default');
  const temporal = connectTemporal({
    connectionOptions: { address: options.temporalAddress ?? address },
  });
  const pool = (await options.pool?.(database)) ?? database.pool;
  const draining = new AbortController();
  // Fake activities replace the services, so nothing listens here.
  const nowhere = { url: `http://127.0.0.1:${await freePort()}`, token: undefined };
  const config = configFor(`test-${randomUUID()}`, {
    payment: nowhere,
    inventory: nowhere,
    orderDefaults: true,
    ...options.config,
  });
  const logLines: string[] = [];
  const logger = createLogger('api', 'debug', { write: (line) => void logLines.push(line) });
  const { namespace } = temporal;
  const beforeStart: WorkflowClientInterceptor = {
    startWithDetails: async (input, next) => {
      if (input.workflowType === 'placeOrder')
        await options.beforeStart?.(input.options.workflowId);
      return next(input);
    },
  };
  const client = new Client({
    connection: temporal.client.connection,
    interceptors: { workflow: [beforeStart] },
  });
  const outcomes = listenForOutcomes(database.url, () => undefined);
  const app = buildApp({
    config,
    logger,
    pool,
    outcomes,
    client,
    namespace,
    draining: draining.signal,
  });
  await app.ready();
  const check = conformanceTo(app.swagger() as OpenAPIV3_1.Document);
  let stopWorker: (() => Promise<void>) | undefined;

  return {
    app,
    database,
    draining,
    logLines,
    /** A client that bypasses any proxy, so outages do not affect it. */
    client: direct.client,
    stores: { ordersPool: database.pool, temporal: direct.client },
    post: (post: Post = {}) => postOrder(app, post, check),
    get: (url: string, token = 'token-a') =>
      inject(app, { url, headers: { authorization: `Bearer ${token}` } }, check),
    /** Any request. */
    inject: (request: InjectOptions) => inject(app, request, check),
    /** Stores an operator. @returns its token. */
    addOperator: async (limits: TokenLimits, name: string = randomUUID()): Promise<string> => {
      const token = mintToken();
      const client = { kind: 'operator', name, ...limits } as const;
      assert.ok(await createClientStore(database.pool).add(client, digestOfToken(token)));
      return token;
    },
    /** Recovers a workflow's order, as the reconciler does. */
    heal: async (workflowId: string) => {
      const { rows } = await database.pool.query<{ id: string }>(
        'select order_id as id from orders where workflow_id = $1',
        [workflowId],
      );
      const orders = boundOrders(database.pool, direct.client, config.taskQueue);
      return orders.recover((await orders.options.store.read('tenant-a', rows[0]!.id))!);
    },
    startWorker: async () => {
      const dependencies = { pool: database.pool, activities: fakeServices() };
      ({ stop: stopWorker } = await startWorkflowWorker(config.taskQueue, dependencies));
    },
    rows: async (): Promise<Rows> => {
      const { rows } = await database.pool.query<Rows>(
        'select (select count(*)::int from claims) as claims, (select count(*)::int from orders) as orders',
      );
      return rows[0]!;
    },
    workflows: (): Promise<number> => countWorkflows(direct.client, config.taskQueue),
    stop: async () => {
      draining.abort();
      await app.close();
      await stopWorker?.();
      await Promise.all([outcomes.close(), temporal.close(), direct.close()]);
      if (pool !== database.pool) await pool.end();
      await database.drop();
    },
  };
}

function configFor(taskQueue: string, change: Partial<Config>): Config {
  return {
    ...parseConfig({ PAYMENT_CAPABILITIES: 'pending,capture,refunds' }),
    apiKeys: [
      { name: 'tenant-a', token: 'token-a' },
      { name: 'tenant-b', token: 'token-b' },
    ],
    operatorKeys: [{ name: 'ops', token: 'token-ops' }],
    rateLimitPerMinute: 1_000_000,
    taskQueue,
    waitSeconds: 60,
    temporalUiUrl: 'http://ui.example/',
    stepTimeoutMs: 1_000,
    // Only a fake service may make a step fail, and not a stalled machine.
    stepDeadlineMs: 60_000,
    ...change,
  };
}

/** Fake activities. The payment method, SKU, refund amount or name of a shop's step selects the result. */
function fakeServices(): Activities {
  const lost = (): Error => ApplicationFailure.nonRetryable('no answer', FAILURES.stepUnknown);
  const rejection = (type: string, ...facts: object[]): Error =>
    ApplicationFailure.nonRetryable('no', type, ...facts);
  const done = { outcome: '' };
  const untilCancelled = (): Promise<never> => Context.current().cancelled;
  /* oxlint-disable typescript/require-await -- activities are asynchronous by contract */
  const shopStep: Activities['runCheck'] = async ({ name }) => {
    if (name === 'rejects') throw rejection(FAILURES.orderRejected, { code: 'too-risky' });
    // As the workflow ends a wait after its day.
    if (name === 'expires') throw rejection(FAILURES.waitExpired);
    throw lost();
  };
  return withAddedActivities({
    runCheck: shopStep,
    runCustomStep: shopStep,
    compensateCustomStep: async () => done,
    chargePayment: async ({ paymentMethod }) => {
      if (paymentMethod === 'pm_declined') throw rejection(FAILURES.paymentDeclined);
      if (paymentMethod === 'pm_no_funds')
        throw rejection(FAILURES.paymentDeclined, { declineCode: 'insufficient_funds' });
      if (paymentMethod === 'pm_duplicate')
        throw rejection(FAILURES.duplicateOrder, { firstOrderId: 'ORD-lost' });
      if (paymentMethod === 'pm_lost') throw lost();
      if (paymentMethod === 'pm_hold') await untilCancelled();
      return paymentMethod === 'pm_pending' ? pending() : {};
    },
    reserveInventory: async ({ items }) => {
      if (items.some(({ sku }) => sku === 'SOLD-OUT')) throw rejection(FAILURES.outOfStock);
      if (items.some(({ sku }) => sku === 'GONE'))
        throw rejection(FAILURES.outOfStock, { skus: ['GONE'] });
      if (items.some(({ sku }) => sku === 'LOST')) throw lost();
      return {};
    },
    capturePayment: async () => ({}),
    refundAmount: async ({ amountMinor }) => {
      if (amountMinor === REFUND_AMOUNTS.rejected) throw rejection(FAILURES.refundFailed);
      if (amountMinor === REFUND_AMOUNTS.stuck) throw rejection(FAILURES.stepRejected);
      return {};
    },
    refundPayment: async () => done,
    releaseInventory: async () => done,
  });
  /* oxlint-enable typescript/require-await */
}

function postOrder(app: HttpApp, post: Post, check: Conformance): Promise<ApiResponse> {
  const { key = randomUUID(), body = A_BODY, token = 'token-a', url = '/orders' } = post;
  const headers = {
    authorization: `Bearer ${token}`,
    'content-type': 'application/json',
    'idempotency-key': key,
    ...post.headers,
  };
  const payload = typeof body === 'string' ? body : JSON.stringify(body);
  return inject(app, { method: 'POST', url, headers, payload }, check);
}

/** Checks each response against the OpenAPI document. */
async function inject(
  app: HttpApp,
  request: InjectOptions,
  check: Conformance,
): Promise<ApiResponse> {
  const { statusCode: status, headers, body } = await app.inject(request);
  const { method = 'GET', url } = request;
  assert.ok(typeof url === 'string');
  check({
    method,
    path: url,
    status,
    header: (name) => headers[name.toLowerCase()]?.toString(),
    body,
  });
  const json = body.startsWith('{') ? (JSON.parse(body) as ApiResponse['json']) : {};
  return { status, headers: headers as ApiResponse['headers'], body, json };
}

/** Counts through visibility, which lags. Poll it, or call it at the end of a test. */
async function countWorkflows(client: Client, taskQueue: string): Promise<number> {
  const { count } = await client.workflow.count(`TaskQueue = '${taskQueue}'`);
  return count;
}
