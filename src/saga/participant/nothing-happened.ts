import { ApplicationFailure } from '@temporalio/common';
import type { StepAttempt } from '../common/index.ts';

const TYPE = 'NothingHappened';

/**
 * Makes the error for `run` of a `remoteStep` to throw if this call has definitely had no effect, and a later one may
 * succeed. The step is retried without waiting for `settleSeconds`. Earlier calls without a response stay in doubt.
 *
 * @param retryAfterMs the delay that the party has asked for. Default: the step's backoff.
 * @example
 * if (response.status === 429) throw nothingHappened('Rate limited', 1_000);
 */
export const nothingHappened = (message: string, retryAfterMs?: number): ApplicationFailure =>
  ApplicationFailure.retryable(message, TYPE, retryAfterMs);

/** The failure to throw, with its delay fitted into the step's deadline. Undefined for any other error. */
export function retryOf(error: unknown, attempt: StepAttempt): ApplicationFailure | undefined {
  if (!(error instanceof ApplicationFailure) || error.type !== TYPE || error.nonRetryable)
    return undefined;
  const nextRetryDelay = attempt.retryDelayMs(Math.ceil(Number(error.details?.[0] ?? 0)));
  return ApplicationFailure.create({
    type: TYPE,
    message: error.message,
    ...(nextRetryDelay && { nextRetryDelay }),
  });
}
