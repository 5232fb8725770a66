import { AsyncResource } from 'node:async_hooks';
import { activityInfo } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import type { TestWorkflowEnvironment } from '@temporalio/testing';
import { reasonOf } from '../../util/reason-of.js';
import { SAGA_FAILURES, stepKeys, stepOf } from '../common/index.js';
import type { Decision, SagaDefinition, SagaStart } from '../common/index.js';
import type { FailurePoint } from './failure-points.js';
import { cancelAndWait, terminateBeforeRetry } from './interruptions.js';

/** One call of an activity, as the service would see it. */
export interface Call {
  readonly step: string;
  readonly at: 'step' | 'compensation';
  readonly activity: string;
  /** Whether the activity ran. */
  readonly hasArrived: boolean;
  readonly note: string;
}

export type Trial = ReturnType<typeof createTrial>;

/** One saga with one failure point. It injects the fault, records the calls, and holds the decision in memory. */
export function createTrial(
  saga: SagaDefinition,
  start: SagaStart,
  point: FailurePoint,
  environment: TestWorkflowEnvironment,
) {
  const targets = new Map<string, Pick<Call, 'step' | 'at' | 'activity'>>();
  for (const step of start.plan) {
    const { key, compensationKey } = stepKeys(saga, start.id, step);
    const { run, compensate } = stepOf(saga, step);
    targets.set(key, { step, at: 'step', activity: run });
    if (compensate)
      targets.set(compensationKey, { step, at: 'compensation', activity: compensate });
  }
  let lateCall: (() => Promise<unknown>) | undefined;
  let terminated: Promise<void> | undefined;
  const trial = {
    calls: [] as Call[],
    decision: undefined as Decision | undefined,
    cancelRequestedAt: null as Date | null,
    isReached: point.fault === undefined,
    /** The step whose compensation would need an operator. */
    stuckStep: undefined as string | undefined,
    intercept,
    commit,
    abort: (reason: string): Decision =>
      (trial.decision ??= { decision: 'undo', reason, dealtWith: [] }),
    /** Delivers the call that was held back. The service may well reject it. */
    settle: async (): Promise<void> => {
      await terminated;
      await lateCall?.().catch(() => undefined);
    },
  };
  return trial;

  async function intercept(key: string, run: () => Promise<unknown>): Promise<unknown> {
    const target = targets.get(key);
    if (target === undefined) return run();
    const drop = (note: string, failure: ApplicationFailure): never => {
      trial.calls.push({ ...target, hasArrived: false, note });
      throw failure;
    };
    const deliver = async (note: string): Promise<unknown> => {
      try {
        const result = await run();
        trial.calls.push({ ...target, hasArrived: true, note });
        return result;
      } catch (error) {
        const threw = [note, `threw "${reasonOf(error)}"`].filter(Boolean).join(', ');
        trial.calls.push({ ...target, hasArrived: true, note: threw });
        throw error;
      }
    };
    if (trial.isReached || target.at !== point.at || target.step !== point.step) return deliver('');
    // Only the regular activity, which follows a failed local one, waits for a retry.
    if (point.fault === 'terminate' && activityInfo().isLocal)
      return drop('request lost', retryable());
    trial.isReached = true;
    if (point.fault === 'rejection') return drop('rejected', final(point.rejection ?? 'Rejected'));
    if (point.fault === 'lost request') return drop('request lost', retryable());
    if (point.fault === 'late arrival' || point.fault === 'late duplicate') {
      // Bound, so that the activity still has its Temporal context.
      lateCall = AsyncResource.bind(() => deliver('arrived late'));
      if (point.fault === 'late arrival') return drop('delayed', final(SAGA_FAILURES.stepUnknown));
      await deliver('response lost');
      throw final(SAGA_FAILURES.stepUnknown);
    }
    const result = await deliver(
      point.fault === 'lost response' ? 'response lost' : `then ${point.fault}`,
    );
    await interrupt();
    return result;
  }

  async function commit(isCancelled: boolean): Promise<Decision> {
    const isTarget = point.at === 'commit' && !trial.isReached;
    // A compensation runs only if the saga fails, and a cancel at the commit makes all of them run.
    if (
      isCancelled ||
      trial.cancelRequestedAt !== null ||
      point.at === 'compensation' ||
      (isTarget && point.fault === 'cancel')
    ) {
      trial.abort(saga.cancelReason);
    }
    const decision = (trial.decision ??= { decision: 'keep' });
    if (!isTarget) return decision;
    // Only the regular activity, which follows a failed local one, waits for a retry.
    if (point.fault === 'terminate' && activityInfo().isLocal) throw retryable();
    trial.isReached = true;
    await interrupt();
    return decision;
  }

  async function interrupt(): Promise<void> {
    if (point.fault === 'lost response') throw retryable();
    if (point.fault === 'terminate') {
      ({ terminated } = await terminateBeforeRetry(environment, start.workflowId));
      // `settle` reports a failure.
      terminated.catch(() => undefined);
      throw retryable(TERMINATE_WITHIN_MS);
    }
    // The commit has recorded its cancel, as it does with one that comes through the store.
    if (point.at !== 'step') return;
    // A workflow receives no cancel during a local activity. The next step finds it in the row.
    if (activityInfo().isLocal) trial.cancelRequestedAt = new Date();
    else await cancelAndWait(environment, start.workflowId);
  }
}

const TERMINATE_WITHIN_MS = 10_000;

const INJECTED = { message: 'Injected by the test kit', category: 'BENIGN' } as const;

/** By default retried at once, also on a server that does not skip time. */
const retryable = (nextRetryDelay = 1): ApplicationFailure =>
  ApplicationFailure.create({ ...INJECTED, type: SAGA_FAILURES.stepUnknown, nextRetryDelay });

/** To the workflow, a final `StepUnknown` is the same as retries that ran into the deadline. */
const final = (type: string): ApplicationFailure =>
  ApplicationFailure.create({ ...INJECTED, type, nonRetryable: true });
