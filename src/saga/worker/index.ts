/** The Temporal worker plugin that runs sagas. */
import type { WorkerPlugin } from '@temporalio/worker';
import type { BoundSaga, MaintenanceOptions } from '../client/index.js';
import { HEARTBEAT_INTERVAL_MS } from '../common/index.js';
import { createMaintenance } from './maintenance-activities.js';
import { keepSchedules } from './schedules.js';
import type { ScheduleSettings } from './schedules.js';
import {
  requireActivities,
  requireFreeNames,
  requireTaskQueue,
  requireWorkflows,
} from './setup-checks.js';
import { stepInterceptor } from './step-interceptor.js';
import type { AttemptListener, AttemptReport } from './step-interceptor.js';
import { createStoreActivities } from './store-activities.js';

export type { AttemptReport };
export { pending } from '../common/index.js';
export type { Pending, StepAttempt } from '../common/index.js';
export { purgeOnce, reconcileOnce } from '../client/index.js';
export { requireActivities, stepInterceptor };
export { execution } from './store-activities.js';

export interface SagaPluginOptions extends Omit<MaintenanceOptions, 'log' | 'checkIn'> {
  /** They share a Temporal client and the worker's task queue. */
  readonly sagas: readonly [BoundSaga, ...BoundSaga[]];
  /** The reconciler runs every 20 s and the purge every hour, unless you change that. `false` makes no Schedules. */
  readonly schedules?: ScheduleSettings | false;
  readonly onAttempt?: AttemptListener;
}

/**
 * Adds the library's activities to a worker, and checks each step against its saga's row before it runs.
 * The worker's workflows must export each saga's workflow and repair, `reconcileSagas` and `purgeRecords`.
 *
 * @example
 * await Worker.create({ taskQueue, workflowsPath, activities, plugins: [sagaPlugin({ sagas: [trips] })] });
 */
export function sagaPlugin(options: SagaPluginOptions): WorkerPlugin {
  const { sagas, schedules = { everySeconds: { reconcileSagas: 20, purgeRecords: 3_600 } } } =
    options;
  const sagaNamed = (name: string): BoundSaga => {
    const saga = sagas.find(({ definition }) => definition.workflow === name);
    if (saga === undefined)
      throw new TypeError(`The saga ${name} is not among sagaPlugin's sagas.`);
    return saga;
  };
  return {
    name: 'order-saga',
    configureWorker: ({ activities = {}, interceptors, ...rest }) => {
      const own = { ...createStoreActivities(sagaNamed), ...createMaintenance(sagas, options) };
      requireFreeNames(activities, own);
      for (const saga of sagas) {
        requireActivities(saga.definition, activities);
        requireTaskQueue(saga, rest.taskQueue);
      }
      const steps = stepInterceptor(sagaNamed, options.onAttempt);
      return {
        maxHeartbeatThrottleInterval: HEARTBEAT_INTERVAL_MS,
        ...rest,
        activities: { ...own, ...activities },
        interceptors: { ...interceptors, activity: [...(interceptors?.activity ?? []), steps] },
      };
    },
    runWorker: async (worker, next) => {
      const { client, taskQueue } = sagas[0].options;
      const isRunning = (): boolean => ['INITIALIZED', 'RUNNING'].includes(worker.getState());
      const stopped = new AbortController();
      const keeping =
        schedules && keepSchedules(client, taskQueue, schedules, isRunning, stopped.signal);
      const types = sagas.flatMap(({ definition }) => [definition.workflow, definition.repair]);
      const scheduled = Object.keys(schedules ? schedules.everySeconds : {});
      const running = next(worker);
      try {
        await Promise.all([
          running,
          requireWorkflows(worker.options.workflowsPath, [...types, ...scheduled]),
          ...sagas.map((saga) => saga.options.store.requireTables()),
        ]);
      } catch (error) {
        // Only a worker that has run releases its connection and its task queue.
        if (worker.getState() === 'RUNNING') worker.shutdown();
        await running;
        throw error;
      } finally {
        stopped.abort();
        await keeping;
      }
    },
  };
}
