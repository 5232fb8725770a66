/** The Temporal worker plugin that runs sagas. */
import type { WorkerPlugin } from '@temporalio/worker';
import type { BoundSaga } from '../client/index.js';
import { HEARTBEAT_INTERVAL_MS } from '../common/index.js';
import { createMaintenance } from './reconcile.js';
import type { MaintenanceOptions } from './reconcile.js';
import { keepSchedules } from './schedules.js';
import type { ScheduleSettings } from './schedules.js';
import { stepInterceptor } from './step-interceptor.js';
import type { AttemptListener, AttemptReport } from './step-interceptor.js';
import { createStoreActivities } from './store-activities.js';

export type { AttemptReport };
export { execution } from './store-activities.js';

export interface SagaPluginOptions extends MaintenanceOptions {
  /** They share a Temporal client and the worker's task queue. */
  readonly sagas: readonly [BoundSaga, ...BoundSaga[]];
  /** Keeps the Schedules of the reconciler and the purge while the worker runs. */
  readonly schedules?: ScheduleSettings;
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
  const { sagas, schedules } = options;
  const sagaNamed = (name: string): BoundSaga => {
    const saga = sagas.find(({ definition }) => definition.workflow === name);
    if (saga === undefined)
      throw new TypeError(`The saga ${name} is not among sagaPlugin's sagas.`);
    return saga;
  };
  return {
    name: 'order-saga',
    configureWorker: ({ activities = {}, interceptors, ...rest }) => {
      for (const saga of sagas) requireActivities(saga, activities);
      const steps = stepInterceptor(sagaNamed, options.onAttempt);
      return {
        maxHeartbeatThrottleInterval: HEARTBEAT_INTERVAL_MS,
        ...rest,
        activities: {
          ...createStoreActivities(sagaNamed),
          ...createMaintenance(sagas, options),
          ...activities,
        },
        interceptors: { ...interceptors, activity: [...(interceptors?.activity ?? []), steps] },
      };
    },
    runWorker: async (worker, next) => {
      const { client, taskQueue } = sagas[0].options;
      const isRunning = (): boolean => ['INITIALIZED', 'RUNNING'].includes(worker.getState());
      const stopped = new AbortController();
      const keeping =
        schedules && keepSchedules(client, taskQueue, schedules, isRunning, stopped.signal);
      try {
        await next(worker);
      } finally {
        stopped.abort();
        await keeping;
      }
    },
  };
}

function requireActivities({ definition }: BoundSaga, activities: object): void {
  for (const [name, { run, compensate }] of Object.entries(definition.steps)) {
    const missing = [run, compensate].find((activity) => !(activity in activities));
    if (missing === undefined) continue;
    throw new TypeError(
      `The step "${name}" of ${definition.workflow} needs the activity ${missing}.`,
    );
  }
}
