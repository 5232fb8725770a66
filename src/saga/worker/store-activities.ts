import { activityInfo } from '@temporalio/activity';
import type { BoundSaga } from '../client/index.js';
import { cancelled, CONFIRMED } from '../common/index.js';
import type {
  Decision,
  RunContext,
  SagaOutcome,
  SagaWrite,
  StoreActivities,
} from '../common/index.js';

export const isReset = ({ firstRunId }: RunContext): boolean => execution().runId !== firstRunId;

export function createStoreActivities(sagaNamed: (name: string) => BoundSaga): StoreActivities {
  return {
    async commitSaga(write) {
      const { options } = await beforeDecision(write);
      if (write.isCancelled) await options.store.requestCancel(write.tenant, write.id);
      return save(write, CONFIRMED);
    },
    async abortSaga(write) {
      const { store } = (await beforeDecision(write)).options;
      const { start, steps, reason } = write;
      const decision = await store.decideToCompensate(start, steps, reason, execution().workflowId);
      return { ...decision, isReset: isReset(write) };
    },
    recordStuckCompensation: ({ saga, start, steps }) =>
      sagaNamed(saga).options.store.recordStuck(start, steps, execution().workflowId),
    recordSagaProgress: ({ saga, start, steps }) =>
      sagaNamed(saga).options.store.recordProgress(start, steps, execution().workflowId),
    finishSaga: (write) => save(write, cancelled(write.reason)),
  };

  async function beforeDecision(write: SagaWrite): Promise<BoundSaga> {
    const saga = sagaNamed(write.saga);
    const isRepair = execution().workflowId !== write.workflowId;
    if (isReset(write) || isRepair) await saga.readAfterReset(write);
    return saga;
  }

  function save({ saga, start, steps }: SagaWrite, outcome: SagaOutcome): Promise<Decision> {
    const { record, limits } = start;
    const ending = { outcome, steps, record, ttlSeconds: limits.recordTtlSeconds };
    return sagaNamed(saga).saveOutcome(start, { ...ending, runId: execution().runId });
  }
}

/** The workflow run that called the current activity. */
export function execution(): { readonly workflowId: string; readonly runId: string } {
  const { workflowExecution } = activityInfo();
  if (workflowExecution === undefined) throw new TypeError('Only workflows call this activity.');
  return workflowExecution;
}
