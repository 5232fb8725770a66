/** Schedules a call's activity. */
import { ApplicationFailure, log, scheduleActivity, TemporalFailure } from '@temporalio/workflow';
import { SAGA_FAILURES } from '../common/index.ts';
import type { StepContext, StepResult } from '../common/index.ts';
import type { StepCall } from './local-step.ts';

/** Returns the call that takes a failed one's place, or throws the error. */
type Recover = (call: StepCall, error: unknown) => Promise<StepResult>;

/** Runs a call's activity, and starts it over if no worker could decode the input. */
export function schedule(call: StepCall, recover?: Recover): Promise<StepResult> {
  const { activity, input, options } = call;
  return scheduleActivity<unknown>(activity, [input], options).then(
    toStepResult,
    (error: unknown) => {
      if (isUnreadable(error)) return schedule(afterAttempts(call, 1), recover);
      if (recover === undefined) throw error;
      return recover(call, error);
    },
  );
}

/**
 * Reads what an activity has returned. A worker without the plugin returns the bare result. The history keeps that, so
 * the saga must be able to go on.
 */
export function toStepResult(returned: unknown): StepResult {
  const { attempts, ...rest } = Object(returned) as Record<string, unknown>;
  const isWrapped =
    typeof attempts === 'number' &&
    Object.keys(rest).every((field) => ['result', 'before'].includes(field));
  if (isWrapped) return returned as StepResult;
  log.error('this saga cannot end until its worker has sagaPlugin among its plugins');
  return { attempts: 1, result: returned };
}

/** Marks a call as not the first. Attempts count from 1 again, so its rejection could pass for that of the only call. */
export const asRepeat = (call: StepCall): StepCall => withContext(call, { isFirstStart: false });

/**
 * Marks a call as a repeat, and continues the step's count of attempts.
 *
 * @param attempts how many of the last activity's attempts may have taken effect. It is 1 if that is not known.
 */
export function afterAttempts(call: StepCall, attempts: number): StepCall {
  const earlierAttempts = (call.input.sagaStep.earlierAttempts ?? 0) + attempts;
  return withContext(asRepeat(call), { earlierAttempts });
}

export function withContext(call: StepCall, change: Partial<StepContext>): StepCall {
  const sagaStep = { ...call.input.sagaStep, ...change };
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
