/** What a worker notes about an attempt, in the fields of a step's record. */
import { activityInfo } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import { detailsOf, errorText, findStep, isPending, SAGA_FAILURES } from '../common/index.js';
import type { SagaDefinition, StepContext, StepRecord, StepResult } from '../common/index.js';

type Note = Partial<StepRecord>;

/** The start is that of the first attempt, so a retry changes nothing. */
export function noteOfStart({ direction }: StepContext): Note {
  const at = new Date(activityInfo().scheduledTimestampMs).toISOString();
  return direction === 'forward'
    ? { state: 'running', startedAt: at }
    : { compensationState: 'running', compensationStartedAt: at };
}

export function noteOfResult(
  { direction, step }: StepContext,
  definition: SagaDefinition,
  { result, attempts, before }: StepResult,
): Note | undefined {
  if (before !== undefined || isPending(result)) return undefined;
  const at = new Date().toISOString();
  const details = detailsOf(result, findStep(definition, step)?.details);
  return direction === 'forward'
    ? { state: 'done', endedAt: at, attempts, ...(details && { details }) }
    : { compensationState: 'done', compensationEndedAt: at, ...(details && { details }) };
}

/**
 * Returns a note only for an error that is retried. The workflow stores the others. A move to an overflow queue is noted
 * only after an earlier attempt, whose error would otherwise stay although the call now waits for its turn.
 */
export function noteOfError(
  { direction, earlierAttempts = 0 }: StepContext,
  error: unknown,
): Note | undefined {
  if (!(error instanceof ApplicationFailure)) return undefined;
  const isRetried = !error.nonRetryable && error.category !== 'BENIGN';
  const isLimitedRetry =
    error.type === SAGA_FAILURES.stepLimited && activityInfo().attempt + earlierAttempts > 1;
  if (!isRetried && !isLimitedRetry) return undefined;
  const text = errorText(error.message);
  return direction === 'forward' ? { lastError: text } : { compensationLastError: text };
}
