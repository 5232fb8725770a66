/** Which calls of an order are failing. An order stores only the text of a call's last error. */
import type { SagaStatus, StepRecord } from '../saga/model/index.ts';

/** Ends the error of a call that waits for its turn. */
export const AT_LIMIT = 'because the service is at its limit';

const PACED = new RegExp(` returned 429\\b|${AT_LIMIT}$`);

/** Begins the error of an attempt that the worker has held back. */
const NOT_MADE = /^Not (?:called|sent)\b/;

export interface FailingCall {
  readonly step: string;
  readonly isCompensation: boolean;
  readonly error: string;
  readonly startedAt: string | undefined;
}

type Step = Pick<
  StepRecord,
  | 'name'
  | 'state'
  | 'startedAt'
  | 'waitingSince'
  | 'lastError'
  | 'compensationState'
  | 'compensationStartedAt'
  | 'compensationLastError'
>;

/**
 * The calls whose last attempt has failed, and that a worker is retrying. A paced call is not failing, and neither is a
 * step that waits for a customer or a review. A stuck compensation is an operator's case.
 */
export function failingCallsOf(status: SagaStatus, steps: readonly Step[]): FailingCall[] {
  const isCompensation = status !== 'processing';
  return steps.flatMap((step) => {
    const [isRunning, error, startedAt] = isCompensation
      ? [
          step.compensationState === 'running',
          step.compensationLastError,
          step.compensationStartedAt,
        ]
      : [step.state === 'running' && !step.waitingSince, step.lastError, step.startedAt];
    if (!isRunning || !error || PACED.test(error) || NOT_MADE.test(error)) return [];
    return [{ step: step.name, isCompensation, error, startedAt }];
  });
}
