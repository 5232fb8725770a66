/** Temporal ends an activity with an attempt's own error if no retry fits, even if the queue has used up the deadline. */
import { activityInfo } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import { SAGA_FAILURES } from '../common/index.ts';
import type { StepContext } from '../common/index.ts';

const LATE_SHARE_OF_DEADLINE = 0.25;

/** Call it when the attempt begins. A clock that is ahead only makes the step start over without need. */
export function isLate({ canStartOver }: StepContext): boolean {
  if (!canStartOver) return false;
  const { currentAttemptScheduledTimestampMs, scheduleToCloseTimeoutMs } = activityInfo();
  const queuedMs = Date.now() - currentAttemptScheduledTimestampMs;
  return queuedMs > scheduleToCloseTimeoutMs * LATE_SHARE_OF_DEADLINE;
}

/** Makes a late attempt's unknown result final, so that the workflow starts the step over. */
export function markLate(error: unknown): unknown {
  if (!(error instanceof ApplicationFailure) || error.type !== SAGA_FAILURES.stepUnknown) {
    return error;
  }
  const { type, message, details, nextRetryDelay } = error;
  return new ApplicationFailure(message, type, true, details, undefined, nextRetryDelay);
}
