/** What the worker runs, and how it is tuned. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { WorkerOptions } from '@temporalio/worker';
import type { FastifyBaseLogger } from 'fastify';
import type { Orders } from '../orders/bind-orders.ts';
import type { Refunds } from '../orders/bind-refunds.ts';
import { healedOrders } from '../orders/metrics.ts';
import type { CommitCheck } from '../money/mirror/commit-check.ts';
import type { OverflowQueues } from '../pacing/overflow-queues.ts';
import type { Config } from '../platform/config/config.ts';
import { isDatabaseUnavailable } from '../platform/postgres/pool.ts';
import { currentTracing } from '../platform/tracing/tracing.ts';
import type { StepExecution } from '../saga/model/index.ts';
import { sagaPlugin } from '../saga/worker/index.ts';
import { beforeCommitOf } from '../money/before-commit.ts';
import { refuseOutdatedCalls } from './outdated-calls.ts';
import { measureAttempt } from './step-metrics.ts';

/** The Schedule also proves that workers take tasks. The alert NoWorker expects a run in every five minutes. */
const BACKSTOP_SECONDS = 240;

/**
 * A saturated worker must finish all tasks that it holds within their timeout, or it only repeats them. A task that
 * replays its workflow takes about 30 ms. A local step holds its task during the call, and has a longer timeout.
 */
export const WORKFLOW_TASK_SLOTS = { regular: 40, local: 200 } satisfies Record<
  StepExecution,
  number
>;

/**
 * Each poll fetches one task per round trip, and Temporal may be far away. Most polls serve the cached orders, which so
 * get most of a busy worker's slots. Three fetch new orders, or ten if most orders need only their first task.
 */
const WORKFLOW_TASK_POLLS = {
  regular: { maxConcurrentWorkflowTaskPolls: 20, nonStickyToStickyPollRatio: 0.15 },
  local: { maxConcurrentWorkflowTaskPolls: 30, nonStickyToStickyPollRatio: 0.35 },
} satisfies Record<StepExecution, Partial<WorkerOptions>>;

const TUNING = {
  // A cached workflow takes about 300 kB. An open order that is not cached is replayed for each of its tasks.
  maxCachedWorkflows: 500,
  // A hanging service holds each slot for the whole step timeout.
  maxConcurrentActivityTaskExecutions: 300,
  maxConcurrentLocalActivityExecutions: 200,
  maxConcurrentActivityTaskPolls: 10,
  // A second thread costs 40 MB. Run more workers instead.
  workflowThreadPoolSize: 1,
} satisfies Partial<WorkerOptions>;

/**
 * Raises the timeout of one call into workflow code from 5 s to 10 minutes. A paused machine can exceed 5 s. Node then
 * aborts the code, later workflows inherit its cancellation scope, and they miss their cancels. An endless loop still
 * ends. SDK 1.28 reads this option, but `WorkerOptions` does not declare it.
 */
export const ISOLATE_TIMEOUT: object = { isolateExecutionTimeout: 600_000 };

interface Work {
  readonly orders: Orders;
  readonly refunds: Refunds;
  readonly activities: object;
  readonly checkCommit?: CommitCheck | undefined;
  readonly overflowQueues: OverflowQueues;
}

/**
 * Returns the workers' options: for the main task queue first, and then for each overflow queue. Use a result once: its
 * plugin keeps state.
 */
export async function workerOptions(
  config: Config,
  logger: FastifyBaseLogger,
  { orders, refunds, activities, checkCommit, overflowQueues }: Work,
): Promise<WorkerOptions[]> {
  const { taskQueue, maxActivitiesPerSecond } = config;
  const { client } = orders.options;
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
    beforeCommit: beforeCommitOf(checkCommit),
    log: {
      warn: (message, { error, ...fields }) => logger.warn({ ...fields, err: error }, message),
      error: (message, { error, ...fields }) => logger.error({ ...fields, err: error }, message),
    },
    onRecovered: (what) => healedOrders.inc({ what }),
  });
  const { interceptors, ...code } = workflows();
  const common: WorkerOptions = {
    taskQueue,
    dataConverter: client.options.dataConverter,
    activities,
    interceptors: {
      ...interceptors,
      activity: [...(interceptors?.activity ?? []), refuseOutdatedCalls],
    },
    ...versioning(config),
    ...(maxActivitiesPerSecond && { maxTaskQueueActivitiesPerSecond: maxActivitiesPerSecond }),
  };
  const main: WorkerOptions = {
    ...common,
    ...code,
    plugins: [sagas],
    ...TUNING,
    maxConcurrentWorkflowTaskExecutions: WORKFLOW_TASK_SLOTS[config.stepExecution],
    ...WORKFLOW_TASK_POLLS[config.stepExecution],
    ...ISOLATE_TIMEOUT,
  };
  // The other workers need the plugin's interceptors, but not its background work.
  const withSteps = (await sagas.configureWorker?.(common)) ?? common;
  return [main, ...overflowQueues.workerOptions(withSteps)];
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

const pathOf = (file: string): string => join(import.meta.dirname, file);
