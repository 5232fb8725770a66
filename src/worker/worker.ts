import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { Client } from '@temporalio/client';
import { NativeConnection, Worker } from '@temporalio/worker';
import type { WorkerOptions } from '@temporalio/worker';
import type { FastifyBaseLogger } from 'fastify';
import { createActivities } from '../activities/index.js';
import { bindOrders } from '../orders/bind-orders.js';
import { bindRefunds } from '../orders/bind-refunds.js';
import { version1Activities, version1Steps } from '../orders/legacy/activities.js';
import { healedOrders } from '../orders/metrics.js';
import { bindMirror } from '../orders/mirror/bind-mirror.js';
import { processEnvironment, required, serviceOf } from '../platform/config.js';
import type { Config } from '../platform/config.js';
import type { MetricsSource } from '../platform/metrics/route.js';
import { sdkMetrics } from '../platform/metrics/temporal.js';
import { watchLevel } from '../platform/postgres/level-guard.js';
import { createPool, isDatabaseUnavailable } from '../platform/postgres/pool.js';
import { createStartupCheck } from '../platform/postgres/startup.js';
import type { StartupCheck } from '../platform/postgres/startup.js';
import { connectionName } from '../platform/postgres/upgrade-level.js';
import { connectTemporal, temporalConfig } from '../platform/temporal/connect.js';
import { watchRetention } from '../platform/temporal/retention.js';
import { installRuntime } from '../platform/temporal/runtime.js';
import { keepRegistering } from '../platform/temporal/search-attributes.js';
import { currentTracing } from '../platform/tracing/tracing.js';
import { ATTEMPT_OVERHEAD_MS } from '../saga/model/index.js';
import type { StepExecution } from '../saga/model/index.js';
import { sagaPlugin } from '../saga/worker/index.js';
import { createWebhookWorker } from '../webhooks/worker.js';
import { eagerClientOn } from './eager-start.js';
import { measureAttempt } from './step-metrics.js';

/** Lets a running call end during a shutdown, so that it is not aborted and sent again. */
const GRACE_MARGIN_MS = ATTEMPT_OVERHEAD_MS + 1_000;

/** An order reads its row before each call and writes it once or twice, for a few milliseconds each. */
const POOL_SIZE = 10;

/** The Schedule also proves that workers take tasks. The alert NoWorker expects a run in every five minutes. */
const BACKSTOP_SECONDS = 240;

/**
 * A saturated worker must finish all tasks that it holds within their timeout, or it only repeats them. A task that
 * replays its workflow takes about 30 ms. A local step holds its task during the call, and has a longer timeout.
 */
const WORKFLOW_TASK_SLOTS = { regular: 40, local: 200 } satisfies Record<StepExecution, number>;

const TUNING = {
  // About 300 kB each. An open order that is not cached is replayed for each of its tasks.
  maxCachedWorkflows: 500,
  // A hanging service holds each slot for the whole step timeout.
  maxConcurrentActivityTaskExecutions: 300,
  maxConcurrentLocalActivityExecutions: 200,
  // Each poll fetches one task per round trip, and Temporal may be far away.
  maxConcurrentWorkflowTaskPolls: 10,
  maxConcurrentActivityTaskPolls: 10,
  nonStickyToStickyPollRatio: 0.4,
  // A second thread costs 40 MB. Run more workers instead.
  workflowThreadPoolSize: 1,
} satisfies Partial<WorkerOptions>;

/**
 * Raises the timeout of one call into workflow code from 5 s to 10 minutes. A paused machine can exceed 5 s. Node then
 * aborts the code, later workflows inherit its cancellation scope, and they miss their cancels. An endless loop still
 * ends. SDK 1.28 reads this option, but `WorkerOptions` does not declare it.
 */
export const ISOLATE_TIMEOUT: object = { isolateExecutionTimeout: 600_000 };

/**
 * How long a stop waits for the SDK after the worker's state is STOPPED. SDK 1.28 then still awaits its ShutdownWorker
 * call, which hangs on a silent connection.
 */
const FINALIZE_TIMEOUT_MS = 2_000;

const CONNECT_RETRY_MS = 2_000;

const STARTUP_RETRY_MS = 500;

export interface OrderWorker {
  /** Runs until `stop`. It first waits for its migrated database, and for Temporal. It pauses at too high a level. */
  readonly run: () => Promise<void>;
  readonly checkStartup: StartupCheck;
  /** For eager workflow start. Undefined unless the worker runs. */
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
  const pool = createPool({
    connectionString: required('DATABASE_URL', config.databaseUrl),
    max: config.databasePoolSize ?? POOL_SIZE,
    applicationName: connectionName('worker'),
    onIdleError: (err) => logger.warn({ err }, 'lost an idle connection to Postgres'),
  });
  const levelGuard = watchLevel(pool, logger, stopping.signal, stopWorking);
  const checkStartup = createStartupCheck(pool, 'orders', logger, levelGuard);
  const graceMs = config.stepTimeoutMs + GRACE_MARGIN_MS;
  const { taskQueue, maxActivitiesPerSecond } = config;
  const activities = createActivities(
    (name) => serviceOf(config, name),
    config.payments.capabilities,
  );
  const webhooks = createWebhookWorker(config, logger, pool, client);
  const orders = bindOrders(config, logger, pool, client);
  const refunds = bindRefunds(config, logger, pool, client);
  const payments = bindMirror({ config, logger, pool, namespace, orders, refunds });
  /** Undefined until Temporal is reached. A stop may come before that. */
  let worker: Worker | undefined;
  let eagerClient: OrderWorker['eagerClient'] | undefined;
  let metrics: MetricsSource | undefined;
  let running: Promise<void> | undefined;
  /** Ends the background loops that run beside `worker`. */
  let working: AbortController | undefined;
  let upkeep: Promise<unknown> | undefined;

  return {
    graceMs,
    checkStartup,
    eagerClient: () => (working?.signal.aborted ? undefined : eagerClient?.()),
    metrics: () => metrics?.() ?? Promise.resolve(''),
    isRunning: () => worker?.getState() === 'RUNNING',
    run: async () => {
      metrics = await sdkMetrics((telemetryOptions) => installRuntime(logger, telemetryOptions));
      await untilUsable();
      const connection = await connect();
      while (!stopping.signal.aborted) {
        await work(connection);
        await untilUsable();
      }
    },
    stop: async () => {
      stopping.abort();
      stopWorking();
      await Promise.race([running, stopped(worker)]);
      await upkeep;
      await Promise.all([pool.end(), closeClient()]);
    },
  };

  /** A worker that cannot write its database would charge the card, and leave the order open. */
  async function untilUsable(): Promise<void> {
    while ((await checkStartup()) !== undefined) await sleep(STARTUP_RETRY_MS);
  }

  /** Takes work until `stopWorking`. */
  async function work(connection: NativeConnection): Promise<void> {
    worker = await createWorker(connection);
    // The level may have risen while Temporal was down.
    await untilUsable();
    if (stopping.signal.aborted) return;
    working = new AbortController();
    const { signal } = working;
    // Eager start ignores worker versioning (server 1.32), so it could hand an order to a build that is not current.
    if (config.workerVersion === undefined) eagerClient = eagerClientOn(connection, client);
    running = worker.run().finally(() => stopping.signal.aborted && connection.close());
    upkeep = Promise.all([
      keepRegistering(client.connection, namespace, logger, signal),
      watchRetention(client, namespace, config.idempotencyTtlSeconds, logger, signal),
      webhooks.run(signal),
      payments.follow(signal),
    ]);
    logger.info({ taskQueue, namespace }, 'worker is running');
    await Promise.all([running, upkeep]);
  }

  function stopWorking(): void {
    working?.abort();
    if (worker?.getState() === 'RUNNING') worker.shutdown();
  }

  function createWorker(connection: NativeConnection): Promise<Worker> {
    const sagas = sagaPlugin({
      sagas: [orders, refunds],
      reconcileSeconds: config.reconcileIntervalSeconds,
      schedules: {
        everySeconds: {
          reconcileOrders: Math.max(BACKSTOP_SECONDS, config.reconcileIntervalSeconds),
          purgeClaims: config.purgeIntervalSeconds,
        },
        onError: (err) => logger.warn({ err }, 'no schedules yet'),
      },
      untouchedSeconds: config.reconcileIntervalSeconds,
      isStoreDown: isDatabaseUnavailable,
      onAttempt: measureAttempt,
      log: {
        warn: (message, { error, ...fields }) => logger.warn({ ...fields, err: error }, message),
        error: (message, { error, ...fields }) => logger.error({ ...fields, err: error }, message),
      },
      onRecovered: (what) => healedOrders.inc({ what }),
    });
    const { interceptors, ...code } = workflows();
    return Worker.create({
      connection,
      namespace,
      taskQueue,
      dataConverter: client.options.dataConverter,
      ...code,
      activities: { ...activities, ...webhooks.activities, ...version1Activities(orders) },
      interceptors: {
        ...interceptors,
        activity: [...(interceptors?.activity ?? []), version1Steps],
      },
      plugins: [sagas],
      ...versioning(config),
      ...TUNING,
      maxConcurrentWorkflowTaskExecutions: WORKFLOW_TASK_SLOTS[config.stepExecution],
      ...(maxActivitiesPerSecond && { maxTaskQueueActivitiesPerSecond: maxActivitiesPerSecond }),
      ...ISOLATE_TIMEOUT,
      shutdownGraceTime: graceMs,
    });
  }

  /** Retries until it connects, because the worker may start before Temporal. */
  async function connect(): Promise<NativeConnection> {
    for (;;) {
      try {
        return await NativeConnection.connect({
          ...temporal.connectionOptions,
          // An order's payloads are a few kilobytes, which take longer to compress than to send.
          grpcCompression: { codec: 'none' },
        });
      } catch (err) {
        logger.warn({ err }, `cannot reach Temporal; retrying in ${CONNECT_RETRY_MS} ms`);
        await sleep(CONNECT_RETRY_MS);
      }
    }
  }
}

/** Auto-upgrade: an order that waits for an operator for weeks must not keep an old build alive. */
function versioning({ workerVersion }: Config): Pick<WorkerOptions, 'workerDeploymentOptions'> {
  if (workerVersion === undefined) return {};
  return {
    workerDeploymentOptions: {
      version: workerVersion,
      useWorkerVersioning: true,
      defaultVersioningBehavior: 'AUTO_UPGRADE',
    },
  };
}

/** Uses the prebuilt bundle, with or without tracing. If there is none, the SDK bundles the sources. */
function workflows(): Partial<WorkerOptions> {
  const traced = currentTracing()?.temporal.worker;
  const bundle = traced === undefined ? '../workflow-bundle.js' : '../traced-workflow-bundle.js';
  const codePath = pathOf(bundle);
  if (existsSync(codePath)) return { workflowBundle: { codePath }, ...traced };
  const workflowsPath = pathOf('../workflows/index.ts');
  if (traced === undefined) return { workflowsPath };
  const workflowModules = [pathOf('../workflows/traced.ts')];
  const { interceptors, sinks } = traced;
  return { workflowsPath, interceptors: { ...interceptors, workflowModules }, sinks };
}

const pathOf = (file: string): string => fileURLToPath(new URL(file, import.meta.url));

/** Resolves shortly after the worker has stopped. It never resolves without a worker. */
async function stopped(worker: Worker | undefined): Promise<void> {
  while (worker?.getState() !== 'STOPPED') await sleep(100);
  await sleep(FINALIZE_TIMEOUT_MS);
}
