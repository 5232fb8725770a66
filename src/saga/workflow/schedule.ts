/** Schedules a call's activity, and starts it over if its deadline has passed through no fault of the service. */
import {
  ActivityFailure,
  ApplicationFailure,
  log,
  scheduleActivity,
  TemporalFailure,
  TimeoutFailure,
} from '@temporalio/workflow';
import { SAGA_FAILURES } from '../common/index.js';
import type { SagaStart, StepResult } from '../common/index.js';
import type { StepCall } from './local-step.js';
import { aheadOfNewSagas } from './priority.js';

/** Returns the call that takes a failed one's place, or throws the error. */
type Recover = (call: StepCall, error: unknown) => Promise<StepResult>;

/** Starts over if no worker could decode the input. */
export function schedule(call: StepCall, recover?: Recover): Promise<StepResult> {
  const { activity, input, options } = call;
  return scheduleActivity<unknown>(activity, [input], options).then(
    toStepResult,
    (error: unknown) => {
      if (isUnreadable(error)) return schedule(repeated(call), recover);
      if (recover === undefined) throw error;
      return recover(call, error);
    },
  );
}

/**
 * Schedules a forward step. Time in the task queue counts against its deadline, so a prioritized saga also starts over
 * if the deadline finds it in the queue, or in its first attempt.
 */
export function scheduleStep(
  start: SagaStart,
  call: StepCall,
  isLastChance = false,
): Promise<StepResult> {
  if (!start.isPrioritized) return schedule(call);
  return schedule(call, (failed, error) => {
    if (!(error instanceof ActivityFailure && error.cause instanceof TimeoutFailure)) throw error;
    // This type means that no attempt has begun.
    if (error.cause.timeoutType === 'SCHEDULE_TO_START') {
      return scheduleStep(start, repeated(failed), isLastChance);
    }
    // The call may have taken effect. It starts over only once, because it may also be what stops the worker.
    if (isLastChance || wasRetrying(error)) throw error;
    const options = { ...failed.options, ...aheadOfNewSagas(start) };
    return scheduleStep(start, { ...repeated(failed), options }, true);
  });
}

/** A worker without the plugin returns the bare result. The history keeps it, so the saga must be able to go on. */
export function toStepResult(returned: unknown): StepResult {
  const { attempts, ...rest } = Object(returned) as Record<string, unknown>;
  const isWrapped =
    typeof attempts === 'number' &&
    Object.keys(rest).every((field) => ['result', 'before'].includes(field));
  if (isWrapped) return returned as StepResult;
  log.error('this saga cannot end until its worker has sagaPlugin among its plugins');
  return { attempts: 1, result: returned };
}

/** Attempts count from 1 again, so a rejection must not pass for that of the only call. */
function repeated(call: StepCall): StepCall {
  const sagaStep = { ...call.input.sagaStep, isFirstStart: false };
  return { ...call, input: { ...call.input, sagaStep } };
}

function isUnreadable(error: unknown): boolean {
  for (let cause = error; cause instanceof TemporalFailure; cause = cause.cause) {
    if (cause instanceof ApplicationFailure && cause.type === SAGA_FAILURES.payloadUnreadable) {
      return true;
    }
  }
  return false;
}

/** Whether an attempt had failed, and another was running at the deadline. The SDK decodes neither, so this reads the raw failure. */
function wasRetrying({ failure }: ActivityFailure): boolean {
  return Boolean(failure?.cause?.cause) && Number(failure?.activityFailureInfo?.startedEventId) > 0;
}
