/** Schedules a forward step, and starts it over if a queue or a limit, and not a fault, has used up its deadline. */
import { ActivityFailure, sleep, TimeoutFailure } from '@temporalio/workflow';
import { allowedDelayMs, FIRST_BACKOFF_MS, MAX_DEADLINES, SAGA_FAILURES } from '../common/index.js';
import type { Overflow, SagaStart, StepResult } from '../common/index.js';
import { applicationFailureOf, requestedDelayMs } from './failures.js';
import type { StepCall } from './local-step.js';
import { aheadOfNewSagas } from './priority.js';
import { repeated, schedule, withContext } from './schedule.js';

/** Temporal ends an activity up to a tenth of its deadline early, so a small rest is not worth another one. */
const LEAST_SHARE_OF_DEADLINE = 0.25;

/**
 * Why an activity has ended without a result:
 * - `queued`: no attempt has begun.
 * - `cut-off`: the deadline came during the first attempt.
 * - `retry-queued`: an attempt had failed, and its retry had not begun.
 * - `late`: an attempt has failed after a long time in the queue.
 * - `limited`: the last attempt before the deadline has met a limit.
 * - `failed`: the service had its time, or has given a final error.
 */
type Ending = 'queued' | 'cut-off' | 'retry-queued' | 'late' | 'limited' | 'failed';

/** @param deadlineMs of each start-over. The first call may have less. */
export function scheduleStep(
  start: SagaStart,
  first: StepCall,
  deadlineMs: number,
): Promise<StepResult> {
  if (!start.isPrioritized) return schedule(first);
  if (!start.isLevel5) return scheduleBeforeLevel5(start, first);
  /** The time in which the step was limited, and the service has worked on no other call either. */
  let stalledMs = 0;
  /** The time of the activities that have ended as `limited`. It ends a step that is limited while others are served. */
  let limitedMs = 0;
  let lateStarts = 0;
  let isLastChance = false;
  return run(first);

  /** Only a worker names an overflow queue, and only for one activity, because it may be the last to serve that queue. */
  function run(call: StepCall, overflowQueue?: string): Promise<StepResult> {
    const begunMs = Date.now();
    const canStartOver = lateStarts < MAX_DEADLINES - 1;
    const canOverflow = overflowQueue === undefined;
    const options = canOverflow ? call.options : optionsIn(overflowQueue, call);
    const placed = withContext({ ...call, options }, { canStartOver, canOverflow });
    return schedule(placed, async (_failed, error) => {
      // Workers may have been down for longer.
      const spentMs = Math.min(Date.now() - begunMs, Number(options.scheduleToCloseTimeout));
      const overflow = overflowOf(error);
      if (overflow !== undefined) return moveTo(overflow, call, spentMs);
      const ending = endingOf(error);
      const hasOverflowed = !canOverflow && (ending === 'queued' || ending === 'cut-off');
      if (ending === 'limited' || hasOverflowed) {
        stalledMs += spentMs;
        if (ending === 'limited') limitedMs += spentMs;
        if (leftMs() < deadlineMs * LEAST_SHARE_OF_DEADLINE) throw error;
        return run(again(call, ending === 'queued' ? 0 : 1));
      }
      if (ending === 'queued') return run(again(call, 0));
      if (ending === 'late' && canStartOver) {
        lateStarts += 1;
        await pause(Math.max(FIRST_BACKOFF_MS, requestedDelayMs(applicationFailureOf(error))));
      } else {
        if (ending === 'late' || ending === 'failed' || isLastChance) throw error;
        isLastChance = true;
      }
      return run(preferred(start, again(call, 1)));
    });
  }

  async function moveTo(overflow: Overflow, call: StepCall, spentMs: number): Promise<StepResult> {
    stalledMs = Math.min(stalledMs + spentMs, overflow.stalledMs);
    const pausedMs = overflow.delayMs > 0 ? await pause(overflow.delayMs) : 0;
    stalledMs += pausedMs;
    limitedMs += pausedMs;
    return run(again(call, overflow.earlierAttempts), overflow.taskQueue);
  }

  /** The task at the head of a long queue is always about to time out. Its call must not be cut off. */
  function optionsIn(taskQueue: string, { options }: StepCall): StepCall['options'] {
    return {
      ...options,
      taskQueue,
      scheduleToStartTimeout: atMostLeft(deadlineMs),
      scheduleToCloseTimeout: atMostLeft(deadlineMs + options.startToCloseTimeout),
    };
  }

  function atMostLeft(timeoutMs: number): number {
    return Math.min(timeoutMs, Math.max(FIRST_BACKOFF_MS, leftMs()));
  }

  function leftMs(): number {
    return MAX_DEADLINES * deadlineMs - Math.max(stalledMs, limitedMs);
  }

  async function pause(requestedMs: number): Promise<number> {
    const delayMs = allowedDelayMs(requestedMs, leftMs(), deadlineMs);
    await sleep(delayMs, { summary: 'Backoff' });
    return delayMs;
  }

  /** @param attempts how many of the last activity's attempts may have taken effect. It is 1 if that is not known. */
  function again(call: StepCall, attempts: number): StepCall {
    const earlierAttempts = (call.input.sagaStep.earlierAttempts ?? 0) + attempts;
    const fullMs = Math.max(deadlineMs, call.options.startToCloseTimeout);
    const options = { ...call.options, scheduleToCloseTimeout: atMostLeft(fullMs) };
    return withContext(repeated({ ...call, options }), { earlierAttempts });
  }
}

/** What workers of 0.3.0 can replay. */
function scheduleBeforeLevel5(
  start: SagaStart,
  call: StepCall,
  isLastChance = false,
): Promise<StepResult> {
  return schedule(call, (failed, error) => {
    const ending = timeoutEndingOf(error);
    if (ending === 'queued') return scheduleBeforeLevel5(start, repeated(failed), isLastChance);
    if (ending === 'failed' || isLastChance) throw error;
    return scheduleBeforeLevel5(start, preferred(start, repeated(failed)), true);
  });
}

/** For a call that may have taken effect. Its start-overs are counted, because it may also be what stops the worker. */
const preferred = (start: SagaStart, call: StepCall): StepCall => ({
  ...call,
  options: { ...call.options, ...aheadOfNewSagas(start) },
});

function overflowOf(error: unknown): Overflow | undefined {
  const failure = applicationFailureOf(error);
  const isOverflow = failure?.type === SAGA_FAILURES.stepLimited && failure.nonRetryable;
  return isOverflow ? (failure.details?.[0] as Overflow | undefined) : undefined;
}

function endingOf(error: unknown): Ending {
  const failure = applicationFailureOf(error);
  if (failure?.type === SAGA_FAILURES.stepUnknown && failure.nonRetryable) return 'late';
  const lastType = failure?.type ?? earlierFailureOf(error)?.applicationFailureInfo?.type;
  if (lastType === SAGA_FAILURES.stepLimited) return 'limited';
  const ending = timeoutEndingOf(error);
  // An overflow queue's own timeout applies to each attempt.
  return ending === 'queued' && earlierFailureOf(error) ? 'retry-queued' : ending;
}

function timeoutEndingOf(error: unknown): Ending {
  if (!(error instanceof ActivityFailure && error.cause instanceof TimeoutFailure)) return 'failed';
  if (error.cause.timeoutType === 'SCHEDULE_TO_START') return 'queued';
  if (!earlierFailureOf(error)) return 'cut-off';
  const wasRunning = Number(error.failure?.activityFailureInfo?.startedEventId) > 0;
  return wasRunning ? 'failed' : 'retry-queued';
}

/** Of the last attempt before a timeout. The SDK does not decode it, so this is the raw failure. */
function earlierFailureOf(error: unknown): ActivityFailure['failure'] | null {
  const isTimeout = error instanceof ActivityFailure && error.cause instanceof TimeoutFailure;
  return isTimeout ? error.failure?.cause?.cause : undefined;
}
