/** Schedules a forward step, and starts it over if a queue or a limit, and not a fault, has used up its deadline. */
import { ActivityFailure, sleep, TimeoutFailure } from '@temporalio/workflow';
import { allowedDelayMs, FIRST_BACKOFF_MS, SAGA_FAILURES } from '../common/index.js';
import type { Overflow, SagaStart, StepResult } from '../common/index.js';
import { applicationFailureOf, requestedDelayMs } from './failures.js';
import type { StepCall } from './local-step.js';
import { aheadOfNewSagas } from './priority.js';
import { afterAttempts, repeated, schedule, withContext } from './schedule.js';

/** When a step ends if its service returns only 429. The manual promises three deadlines, with the time for the tasks. */
const STALLED_DEADLINES = { least: 2.4, most: 2.7 };

const MAX_LATE_STARTS = 2;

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
  const firstMs = Date.now();
  /** For how long the service has returned only 429: what a worker has last reported, and the time since. */
  let stalledMs = 0;
  let lateStarts = 0;
  let isLastChance = false;
  return run(first);

  /** Only a worker names an overflow queue, and only for one activity, because it may be the last to serve that queue. */
  function run(call: StepCall, overflowQueue?: string): Promise<StepResult> {
    const begunMs = Date.now();
    const canOverflow = overflowQueue === undefined;
    const options = canOverflow ? call.options : optionsIn(overflowQueue, call);
    const placed = withContext({ ...call, options }, { canStartOver: canStartOver(), canOverflow });
    return schedule(placed, async ({ input }, error) => {
      const failed = { ...call, input };
      const overflow = overflowOf(error);
      if (overflow !== undefined) return moveTo(overflow, failed, error);
      const ending = endingOf(error);
      if (ending === 'queued') return run(again(failed, 0));
      // The next worker on the main queue tells whether the service is serving calls.
      if (!canOverflow && ['limited', 'cut-off'].includes(ending)) return run(again(failed, 1));
      if (ending === 'limited') return waitInMainQueue(failed, error, begunMs);
      // In an overflow queue, every attempt has had to wait.
      const hasWaited = ending === 'late' || (!canOverflow && isRetryable(error));
      if (hasWaited && canStartOver()) return startOverLate(failed, error);
      if (!['cut-off', 'retry-queued'].includes(ending) || isLastChance) throw error;
      isLastChance = true;
      return run(preferred(start, again(failed, 1)));
    });
  }

  function canStartOver(): boolean {
    return lateStarts < MAX_LATE_STARTS;
  }

  async function startOverLate(call: StepCall, error: unknown): Promise<StepResult> {
    lateStarts += 1;
    const requestedMs = Math.max(FIRST_BACKOFF_MS, requestedDelayMs(applicationFailureOf(error)));
    await pause(allowedDelayMs(requestedMs, deadlineMs));
    return run(preferred(start, again(call, 1)));
  }

  /** After a worker that has no overflow queue for the service. */
  function waitInMainQueue(call: StepCall, error: unknown, begunMs: number): Promise<StepResult> {
    stalledMs += Date.now() - begunMs;
    if (isGivenUp()) throw error;
    return run(again(call, 1, atMostLeft(deadlineMs)));
  }

  async function moveTo(overflow: Overflow, call: StepCall, error: unknown): Promise<StepResult> {
    stalledMs = Math.min(Date.now() - firstMs, overflow.stalledMs);
    if (isGivenUp()) throw error;
    if (overflow.delayMs > 0) {
      const pausedMs = Date.now();
      await pause(allowedDelayMs(overflow.delayMs, atMostLeft(Infinity), deadlineMs));
      stalledMs += Date.now() - pausedMs;
    }
    return run(again(call, overflow.earlierAttempts), overflow.taskQueue);
  }

  function isGivenUp(): boolean {
    return stalledMs >= deadlineMs * STALLED_DEADLINES.least;
  }

  function atMostLeft(timeoutMs: number): number {
    const leftMs = Math.ceil(deadlineMs * STALLED_DEADLINES.most - stalledMs);
    return Math.min(timeoutMs, Math.max(FIRST_BACKOFF_MS, leftMs));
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

  function again(
    call: StepCall,
    attempts: number,
    scheduleToCloseTimeout = Math.max(deadlineMs, call.options.startToCloseTimeout),
  ): StepCall {
    const options = { ...call.options, scheduleToCloseTimeout };
    return afterAttempts({ ...call, options }, attempts);
  }
}

const pause = (delayMs: number): Promise<void> => sleep(delayMs, { summary: 'Backoff' });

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

const isRetryable = (error: unknown): boolean =>
  error instanceof ActivityFailure &&
  (error.cause instanceof TimeoutFailure || applicationFailureOf(error)?.nonRetryable === false);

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
