import { setTimeout as sleep } from 'node:timers/promises';
import type { Client } from '@temporalio/client';
import { NativeConnection, Worker } from '@temporalio/worker';
import type { State } from '@temporalio/worker';
import type { FastifyBaseLogger } from 'fastify';
import type pg from 'pg';
import { shopStepActivities } from '../activities/checks-and-steps.ts';
import type { ReadOrder } from '../activities/checks-and-steps.ts';
import { createActivities } from '../activities/index.ts';
import { withMoneyRules } from '../money/activities.ts';
import { bindMoney } from '../money/bind-money.ts';
import { bindOrders } from '../orders/bind-orders.ts';
import { bindRefunds } from '../orders/bind-refunds.ts';
import { notedStepsOf } from '../orders/steps.ts';
import { readOrderRequest } from '../orders/store/orders.ts';
import { createOverflowQueues, isExpectedWarning } from '../pacing/overflow-queues.ts';
import { processEnvironment, required, serviceOf } from '../platform/config/config.ts';
import type { Config } from '../platform/config/config.ts';
import { mapShopServices } from '../platform/downstream/shop-services.ts';
import type { MetricsSource } from '../platform/metrics/route.ts';
import { sdkMetrics } from '../platform/metrics/temporal.ts';
import { connectionName } from '../platform/postgres/older-processes.ts';
import { createPool } from '../platform/postgres/pool.ts';
import { createStartupCheck } from '../platform/postgres/startup.ts';
import type { StartupCheck } from '../platform/postgres/startup.ts';
import { connectTemporal, temporalConfig } from '../platform/temporal/connect.ts';
import { watchRetention } from '../platform/temporal/retention.ts';
import { installRuntime } from '../platform/temporal/runtime.ts';
import { keepRegistering } from '../platform/temporal/search-attributes.ts';
import { ATTEMPT_OVERHEAD_MS } from '../saga/model/index.ts';
import { keepTrying } from '../util/keep-trying.ts';
import { createWebhookWorker } from '../webhooks/worker.ts';
import { eagerClientOn } from './eager-start.ts';
import { readDeploymentId, withKeyDigests } from './key-digests.ts';
import { workerOptions } from './options.ts';
import { startStepMetrics } from './step-metrics.ts';

/** Lets a running call end during a shutdown, so that it is not aborted and sent again. */
const GRACE_MARGIN_MS = ATTEMPT_OVERHEAD_MS + 1_000;

/** An order reads its row before each call and writes it once or twice, for a few milliseconds each. */
const POOL_SIZE = 10;

/**
 * How long a stop waits for the SDK after the worker's state is STOPPED. SDK 1.28 then still awaits its ShutdownWorker
 * call, which hangs on a silent connection.
 */
const FINALIZE_TIMEOUT_MS = 2_000;

const STARTUP_RETRY_MS = 500;

export interface OrderWorker {
  /** Runs until `stop`. It first waits for its migrated database, and for Temporal. */
  readonly run: () => Promise<void>;
  readonly checkStartup: StartupCheck;
  /** Returns a client for eager workflow start. Undefined unless the worker runs. */
  readonly eagerClient: () => Client | undefined;
  /** The SDK's metrics. Empty until the worker runs. */
  readonly metrics: MetricsSource;
  /** Whether it polls for work. */
  readonly isRunning: () => boolean;
  /** Stops polling, waits for running attempts, and closes the connections. */
  readonly stop: () => Promise<void>;
  /** How long `stop` waits before it cancels running attempts. */
  readonly graceMs: number;
}

/** Creates this process's worker. Call it once, because the SDK has one runtime per process. */
export function createOrderWorker(config: Config, logger: FastifyBaseLogger): OrderWorker {
  const temporal = temporalConfig(processEnvironment());
  const { client, namespace, close: closeClient } = connectTemporal(temporal);
  const stopping = new AbortController();
  const { signal } = stopping;
  const pool = createPool({
    connectionString: required('DATABASE_URL', config.databaseUrl),
    max: config.databasePoolSize ?? POOL_SIZE,
    applicationName: connectionName('worker'),
    onIdleError: (err) => logger.warn({ err }, 'lost an idle connection to Postgres'),
  });
  const checkStartup = createStartupCheck(pool, 'orders', logger);
  const graceMs = config.stepTimeoutMs + GRACE_MARGIN_MS;
  const { taskQueue } = config;
  const overflowQueues = createOverflowQueues(taskQueue);
  const activities = {
    ...createActivities(
      (name, pacing) => overflowQueues.add(name.toLowerCase(), serviceOf(config, name), pacing),
      config.payments.capabilities,
    ),
    ...shopStepActivities(
      mapShopServices(config.shopServices, overflowQueues.add),
      orderReader(pool),
    ),
  };
  startStepMetrics(config.shopServices);
  const webhooks = createWebhookWorker(config, logger, pool, client);
  const orders = bindOrders(config, logger, pool, client);
  const refunds = bindRefunds(config, logger, pool, client);
  const money = bindMoney({ config, logger, pool, namespace, orders, refunds });
  /** One per task queue. Empty until Temporal is reached, and a stop may come before that. */
  let workers: readonly Worker[] = [];
  let eagerClient: OrderWorker['eagerClient'] | undefined;
  let metrics: MetricsSource | undefined;
  let running: Promise<void> | undefined;
  let upkeep: Promise<unknown> | undefined;

  return {
    graceMs,
    checkStartup,
    eagerClient: () => (signal.aborted ? undefined : eagerClient?.()),
    metrics: () => metrics?.() ?? Promise.resolve(''),
    isRunning: () => areAll(workers, 'RUNNING'),
    run: async () => {
      metrics = await sdkMetrics((telemetryOptions) =>
        installRuntime(logger, telemetryOptions, isExpectedWarning),
      );
      // A worker that cannot write its database would charge the card, and leave the order open.
      while (!signal.aborted && (await checkStartup()) !== undefined) await sleep(STARTUP_RETRY_MS);
      const readId = (): Promise<string> => readDeploymentId(pool);
      const deploymentId = await keepTrying("read the deployment's ID", readId, logger, signal);
      // The worker may start before Temporal.
      const connection = await keepTrying('reach Temporal', connect, logger, signal);
      if (deploymentId !== undefined && connection !== undefined)
        await work(connection, deploymentId);
    },
    stop: async () => {
      stopping.abort();
      for (const worker of workers) if (worker.getState() === 'RUNNING') worker.shutdown();
      await Promise.race([running, stopped(workers)]);
      await upkeep;
      await Promise.all([pool.end(), closeClient()]);
    },
  };

  /** Takes work until `stop`. */
  async function work(connection: NativeConnection, deploymentId: string): Promise<void> {
    const keyed = withKeyDigests(activities, deploymentId);
    const options = await workerOptions(config, logger, {
      orders,
      refunds,
      activities: { ...withMoneyRules(keyed, money), ...webhooks.activities },
      checkCommit: money.checkCommit,
      overflowQueues,
    });
    workers = await Promise.all(
      options.map((one) =>
        Worker.create({ ...one, connection, namespace, shutdownGraceTime: graceMs }),
      ),
    );
    if (signal.aborted) return;
    // Eager start ignores worker versioning (server 1.32), so it could hand an order to a build that is not current.
    if (config.workerVersion === undefined)
      eagerClient = eagerClientOn(connection, client, config.stepExecution);
    running = Promise.all(workers.map((one) => one.run())).then(() => connection.close());
    upkeep = Promise.all([
      keepRegistering(client.connection, namespace, logger, signal),
      watchRetention(client, namespace, config.idempotencyTtlSeconds, logger, signal),
      webhooks.run(signal),
      money.follow(signal),
    ]);
    logger.info({ taskQueue, namespace }, 'worker is running');
    await Promise.all([running, upkeep]);
  }

  function connect(): Promise<NativeConnection> {
    return NativeConnection.connect({
      ...temporal.connectionOptions,
      // An order's payloads are a few kilobytes, which take longer to compress than to send.
      grpcCompression: { codec: 'none' },
    });
  }
}

function orderReader(pool: pg.Pool): ReadOrder {
  return async (tenant, orderId) => {
    const row = await readOrderRequest(pool, tenant, orderId);
    return row && { ...row, steps: notedStepsOf(row) };
  };
}

const areAll = (workers: readonly Worker[], state: State): boolean =>
  workers.length > 0 && workers.every((one) => one.getState() === state);

/** Resolves shortly after the workers have stopped. It never resolves without a worker. */
async function stopped(workers: readonly Worker[]): Promise<void> {
  while (!areAll(workers, 'STOPPED')) await sleep(100);
  await sleep(FINALIZE_TIMEOUT_MS);
}
