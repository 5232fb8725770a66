import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { NativeConnection, Worker } from '@temporalio/worker';
import type { WorkerOptions } from '@temporalio/worker';
import type { FastifyBaseLogger } from 'fastify';
import { createActivities } from '../activities/index.js';
import { limitsOf, processEnvironment, required } from '../platform/config.js';
import type { Config } from '../platform/config.js';
import { HEARTBEAT_INTERVAL_MS, REPORT_MARGIN_MS } from '../domain/limits.js';
import { createEagerStart } from './eager-start.js';
import type { EagerStart } from './eager-start.js';
import type { MetricsSource } from '../platform/metrics/route.js';
import { sdkMetrics } from '../platform/metrics/temporal.js';
import { createHealer } from '../orders/heal-order.js';
import { createMaintenance } from '../orders/reconcile.js';
import { keepSchedules } from '../orders/schedules.js';
import { tellOfOrders } from '../orders/tell-of-orders.js';
import { createPool } from '../platform/postgres/pool.js';
import { createOpenOrderStore } from '../store/open-orders.js';
import { createOrderStore } from '../store/orders.js';
import { connectTemporal, temporalConfig } from '../platform/temporal/connect.js';
import { watchRetention } from '../platform/temporal/retention.js';
import { installRuntime } from '../platform/temporal/runtime.js';
import { keepRegistering } from '../platform/temporal/search-attributes.js';
import { currentTracing } from '../platform/tracing/tracing.js';

/** 2 s above one attempt: at a stop a running call ends by itself, instead of being cut and asked again. */
const GRACE_MARGIN_MS = 2_000;

/** 10 connections: an order writes once or twice, for some milliseconds each. */
const POOL_SIZE = 10;

/**
 * 75 orders make their calls at a time. Each holds its workflow task until they are made. A slow machine ends 20 a
 * second, and a task that lasts longer than its 5 s is done again, which with 200 at work took a quarter of the CPU.
 */
const MAX_ORDERS_AT_WORK = 75;

/**
 * 120 workflow tasks: beside the orders at work there are those that begin and end, and each poll keeps one. Without a
 * free one an order is not handed over with its start.
 */
const MAX_WORKFLOW_TASKS = 120;

/**
 * Twice as many workflows in memory, at some 300 kB each: beside a failing service orders stay open, and where there is
 * no room for one more, the SDK throws out the one touched longest ago, though its calls are under way (1.24).
 */
const MAX_CACHED_WORKFLOWS = 2 * MAX_WORKFLOW_TASKS;

/** 300 regular attempts, not 100: a hanging service holds each for 10 s. Each is a write a second to Temporal. */
const MAX_ATTEMPTS = 300;

/** 10 polls at a time, not 5: each fetches one task a round trip, and Temporal may be far away. */
const POLLS = { maxConcurrentWorkflowTaskPolls: 10, maxConcurrentActivityTaskPolls: 10 };

/** Half of the polls are for new tasks: most orders need one task only, so there is little for the sticky queue. */
const SHARE_OF_POLLS_FOR_NEW_TASKS = 0.5;

/** One: a second thread holds 40 MB more, and two cores have other work; run more workers instead. */
const WORKFLOW_THREADS = 1;

/**
 * 10 minutes for one call of workflow code, and not 5 s. Where that runs out, as on a machine that stood still, Node
 * cuts the code off, and every later workflow is taken to run in the scope it was in: the worker hears of no cancel any
 * more (SDK 1.24, whose types lack the option). An endless loop still ends.
 */
export const WATCHDOG: object = { isolateExecutionTimeout: 600_000 };

/** 2 s for what the SDK does once its worker has stopped: on a silent line to Temporal that would take 25 (1.24). */
const AFTERMATH_MS = 2_000;

/** 2 s between attempts to reach Temporal at start. */
const CONNECT_RETRY_MS = 2_000;

export interface WorkerRole {
  /** Runs until `stop`; waits for a Temporal that is not there yet. */
  readonly run: () => Promise<void>;
  /** Of what to start a workflow with that this worker is to have at once, when it has a place for it. */
  readonly eagerClient: EagerStart['clientFor'];
  /** What the SDK counts; empty until it runs. */
  readonly metrics: MetricsSource;
  /** Whether it polls for work. */
  readonly isRunning: () => boolean;
  /** Ends polling, lets running attempts end, then closes everything. */
  readonly stop: () => Promise<void>;
  /** How long `stop` may take before its running attempts are cut. */
  readonly graceMs: number;
}

/** Makes the worker of this process; one at most, as the SDK has one runtime a process. */
export function createWorkerRole(config: Config, logger: FastifyBaseLogger): WorkerRole {
  const temporal = temporalConfig(processEnvironment());
  const { client, namespace, close: closeClient } = connectTemporal(temporal);
  const stopping = new AbortController();
  const pool = createPool({
    connectionString: required('DATABASE_URL', config.databaseUrl),
    max: POOL_SIZE,
    applicationName: 'order-saga worker',
    onIdleError: (err) => logger.warn({ err }, 'lost an idle connection to Postgres'),
  });
  const graceMs = config.stepTimeoutMs + REPORT_MARGIN_MS + GRACE_MARGIN_MS;
  const { taskQueue } = config;
  const eagerStart = createEagerStart();
  /** Empty until Temporal is reached; a stop may come before. */
  let worker: Worker | undefined;
  let metrics: MetricsSource | undefined;
  let running: Promise<void> | undefined;
  let upkeep: Promise<unknown> | undefined;

  return {
    graceMs,
    eagerClient: eagerStart.clientFor,
    metrics: () => metrics?.() ?? Promise.resolve(''),
    isRunning: () => worker?.getState() === 'RUNNING',
    run: async () => {
      metrics = await sdkMetrics((telemetryOptions) => installRuntime(logger, telemetryOptions));
      const connection = await connect();
      worker = await createWorker(connection);
      // Temporal hands a first task over without a look at versions (server 1.32): to a build that is not current, too.
      if (config.workerVersion === undefined) eagerStart.open(connection, namespace);
      running = worker.run().finally(() => connection.close());
      upkeep = Promise.all([
        keepRegistering(client.connection, namespace, logger, stopping.signal),
        keepSchedules(
          client,
          config,
          (err) => logger.warn({ err }, 'no schedules yet'),
          stopping.signal,
        ),
        watchRetention(client, namespace, config.idempotencyTtlSeconds, logger, stopping.signal),
      ]);
      logger.info({ taskQueue, namespace }, 'worker is running');
      await running;
    },
    stop: async () => {
      stopping.abort();
      eagerStart.close();
      if (worker?.getState() === 'RUNNING') worker.shutdown();
      await Promise.race([running, stopped(worker)]);
      await upkeep;
      await Promise.all([pool.end(), closeClient()]);
    },
  };

  function createWorker(connection: NativeConnection): Promise<Worker> {
    const orders = createOrderStore(pool, tellOfOrders(logger));
    const openOrders = createOpenOrderStore(pool);
    const limits = limitsOf(config);
    const healer = createHealer({ client, orders, openOrders, taskQueue, limits });
    const code = workflows();
    return Worker.create({
      connection,
      namespace,
      taskQueue,
      ...code,
      interceptors: {
        ...code.interceptors,
        activity: [eagerStart.activityInterceptors, ...(code.interceptors?.activity ?? [])],
      },
      ...versioning(config),
      activities: createActivities({
        payment: { baseUrl: config.paymentUrl, token: config.paymentToken },
        inventory: { baseUrl: config.inventoryUrl, token: config.inventoryToken },
        orders,
        maintenance: createMaintenance({
          client,
          openOrders,
          healer,
          taskQueue,
          intervalSeconds: config.reconcileIntervalSeconds,
        }),
      }),
      maxCachedWorkflows: MAX_CACHED_WORKFLOWS,
      maxConcurrentWorkflowTaskExecutions: MAX_WORKFLOW_TASKS,
      maxConcurrentLocalActivityExecutions: MAX_ORDERS_AT_WORK,
      maxConcurrentActivityTaskExecutions: MAX_ATTEMPTS,
      ...POLLS,
      nonStickyToStickyPollRatio: SHARE_OF_POLLS_FOR_NEW_TASKS,
      workflowThreadPoolSize: WORKFLOW_THREADS,
      ...WATCHDOG,
      maxHeartbeatThrottleInterval: HEARTBEAT_INTERVAL_MS,
      shutdownGraceTime: graceMs,
    });
  }

  /** Waits for the server: a worker that starts first is no error. */
  async function connect(): Promise<NativeConnection> {
    for (;;) {
      try {
        return await NativeConnection.connect({
          ...temporal.connectionOptions,
          // An order sends some kilobytes: packing them takes longer than sending them.
          grpcCompression: { codec: 'none' },
        });
      } catch (err) {
        logger.warn({ err }, `can not reach Temporal: trying again in ${CONNECT_RETRY_MS} ms`);
        await sleep(CONNECT_RETRY_MS);
      }
    }
  }
}

/** Auto-upgrade: an order that waits for a person for weeks must not keep an old build alive. */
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

/** The bundle that the build made, traced or not; without a build the sources, which are bundled now. */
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

/** Ends some time after the worker has; never where there is none. */
async function stopped(worker: Worker | undefined): Promise<void> {
  while (worker?.getState() !== 'STOPPED') await sleep(100);
  await sleep(AFTERMATH_MS);
}
