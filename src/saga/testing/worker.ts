import type { Connection } from '@temporalio/client';
import { Worker } from '@temporalio/worker';
import type { ActivityInterceptorsFactory, WorkerOptions } from '@temporalio/worker';
import type { SagaDefinition, SagaRef, StoreActivities } from '../common/index.js';
import { requireActivities, stepInterceptor } from '../worker/index.js';
import type { Trial } from './trial.js';

/** `temporal.api.enums.v1.IndexedValueType` */
const KEYWORD = 2;

/** A worker with the real step interceptor. The trials stand in for Postgres, and inject their faults. */
export function createKitWorker(
  saga: SagaDefinition,
  options: WorkerOptions,
  trials: ReadonlyMap<string, Trial>,
): Promise<Worker> {
  const { activities = {} } = options;
  requireActivities(saga, activities);
  const trialOf = ({ id }: Pick<SagaRef, 'id'>): Trial => {
    const trial = trials.get(id);
    if (trial === undefined) throw new Error(`The test kit did not start the saga ${id}.`);
    return trial;
  };
  const store: StoreActivities = {
    commitSaga: (write) => trialOf(write).commit(write.isCancelled),
    abortSaga: (write) =>
      Promise.resolve({ ...trialOf(write).abort(write.reason), isReset: false }),
    finishSaga: (write) => Promise.resolve(trialOf(write).abort(write.reason)),
    recordSagaProgress: () => Promise.resolve(),
    recordStuckCompensation: (write) => {
      const stuck = write.steps.find(({ compensationState }) => compensationState === 'stuck');
      trialOf(write).stuckStep = stuck?.name;
      return Promise.resolve(write.steps);
    },
  };
  // Without stored steps, a repair repeats every compensation.
  const read = (ref: Pick<SagaRef, 'id'>) => {
    const { decision, cancelRequestedAt } = trialOf(ref);
    return Promise.resolve({
      decision: decision?.decision ?? null,
      steps: null,
      cancelRequestedAt,
    });
  };
  const faults: ActivityInterceptorsFactory = () => ({
    inbound: {
      execute: (input, next) => {
        const { key = '' } = Object(input.args[0]) as { key?: string };
        const trial = [...trials].find(([id]) => key.startsWith(`${id}:`))?.[1];
        return trial === undefined ? next(input) : trial.intercept(key, () => next(input));
      },
    },
  });
  const steps = stepInterceptor(() => ({
    definition: saga,
    options: { store: { read: (_tenant, id) => read({ id }) } },
    readAfterReset: read,
  }));
  return Worker.create({
    ...options,
    activities: { ...activities, ...store },
    interceptors: { activity: [steps, faults] },
    // Every workflow task replays the history, which finds non-deterministic code.
    maxCachedWorkflows: 0,
  });
}

export async function registerSearchAttributes(
  { searchAttributes }: SagaDefinition,
  connection: Connection,
  namespace: string,
): Promise<void> {
  for (const name of Object.values(searchAttributes ?? {})) {
    const request = { namespace, searchAttributes: { [name]: KEYWORD } };
    // It may exist. If it does not, the workflow's task fails and says so.
    await connection.operatorService.addSearchAttributes(request).catch(() => undefined);
  }
}
