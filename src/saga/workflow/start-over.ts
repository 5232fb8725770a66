/** Schedules a forward step, and starts it over if a queue or a limit, and not a fault, has used up its deadline. */
import { ActivityFailure, sleep, TimeoutFailure } from '@temporalio/workflow';
import { allowedDelayMs, FIRST_BACKOFF_MS, SAGA_FAILURES } from '../common/index.ts';
import type { Overflow, SagaStart, StepResult } from '../common/index.ts';
import { applicationFailureOf, requestedDelayMs } from './failures.ts';
import { outlastsBacklogs, outlastsRateLimits } from './flags.ts';
import type { StepCall } from './local-step.ts';
import { withBegunPriority } from './priority.ts';
import { afterAttempts, asRepeat, schedule, withContext } from './schedule.ts';

/**
 * After how many deadlines a step ends if its service returns only 429. The manual promises three deadlines, with the
 * time for the tasks.
 */
const STALLED_DEADLINES = { least: 2.4, most: 2.7 };

const MAX_LATE_STARTS = 2;

/** Why an activity has ended without a result. The table above `scheduleStep` explains each. */
type FailureKind = 'queued' | 'cut-off' | 'retry-queued' | 'late' | 'limited' | 'failed';

/** What `scheduleStep` needs of Temporal. */
export interface Scheduler {
  readonly schedule: typeof schedule;
  readonly pause: (delayMs: number) => Promise<void>;
  readonly now: () => number;
}

const TEMPORAL: Scheduler = {
  schedule,
  pause: (delayMs) => sleep(delayMs, { summary: 'Backoff' }),
  now: () => Date.now(),
};

/**
 * Runs a forward step's activity. If that ends without a result, the step starts over under the same key, or fails:
 *
 * | Ending         | What has happened                              | In the main queue | In an overflow queue         |
 * | -------------- | ---------------------------------------------- | ----------------- | ---------------------------- |
 * | an `Overflow`  | A worker has found the service at its limit    | Move to its queue | Join the queue again         |
 * | `limited`      | The last attempt has met a limit               | Start over        | Start over                   |
 * | `queued`       | No attempt has begun                           | Start over        | Start over                   |
 * | `cut-off`      | The deadline came during the first attempt     | Last chance       | Start over                   |
 * | `retry-queued` | An attempt failed, and its retry has not begun | Last chance       | Late start, then last chance |
 * | `late`         | An attempt failed after long in the queue      | Late start        | Late start                   |
 * | `failed`       | The service had its time, or a final error     | Fail              | Late start, unless final     |
 *
 * - Each start-over has a new deadline, and is in the main queue.
 * - A step has two late starts and one last chance, and fails once they are used up. They are counted because the call
 *   itself may be what stops the worker. They go ahead of new sagas because the call may have taken effect.
 * - In the main queue, the first two rows fail the step once the service has returned only 429 for `STALLED_DEADLINES`.
 *
 * A worker reports an `Overflow` or a `late` attempt as a non-retryable failure. That ends only the activity, so that this
 * function decides. `src/saga/worker/late-attempt.ts` marks a late attempt. In the app, `src/pacing/paced-call.ts`
 * throws the `Overflow`, and describes the worker's side.
 *
 * @param deadlineMs the deadline of each start-over. The first call may have less.
 */
export function scheduleStep(
  start: SagaStart,
  first: StepCall,
  deadlineMs: number,
  { schedule, pause, now }: Scheduler = TEMPORAL,
): Promise<StepResult> {
  if (!outlastsBacklogs(start)) return schedule(first);
  if (!outlastsRateLimits(start))
    return scheduleThroughTimeouts(schedule, start, first, deadlineMs);
  const firstMs = now();
  /** For how long the service has returned only 429: what a worker has last reported, and the time since. */
  let stalledMs = 0;
  let lateStarts = 0;
  let isLastChance = false;
  return runActivity(first);

  /**
   * Schedules one activity, and follows the table if it fails. An overflow queue applies to this activity alone, because
   * the worker that has named it may be the last to serve it.
   */
  function runActivity(call: StepCall, overflowQueue?: string): Promise<StepResult> {
    const begunMs = now();
    const canOverflow = overflowQueue === undefined;
    const options = canOverflow ? call.options : optionsIn(overflowQueue, call);
    const placed = withContext(
      { ...call, options },
      { canStartOver: canStartOver(), canOverflow, waitedMs: begunMs - firstMs },
    );
    return schedule(placed, async ({ input }, error) => {
      const failed = { ...call, input };
      const overflow = overflowOf(error);
      if (overflow !== undefined) return moveTo(overflow, failed, error);
      const kind = failureKindOf(error);
      if (kind === 'queued') return runActivity(withNewDeadline(failed, 0));
      // The next worker on the main queue tells whether the service is serving calls.
      if (!canOverflow && ['limited', 'cut-off'].includes(kind))
        return runActivity(withNewDeadline(failed, 1));
      if (kind === 'limited') return waitInMainQueue(failed, error, begunMs);
      // In an overflow queue, every attempt has had to wait.
      const hasWaited = kind === 'late' || (!canOverflow && isRetryable(error));
      if (hasWaited && canStartOver()) return startOverLate(failed, error);
      if (!['cut-off', 'retry-queued'].includes(kind) || isLastChance) throw error;
      isLastChance = true;
      return runActivity(withBegunPriority(start, withNewDeadline(failed, 1)));
    });
  }

  function canStartOver(): boolean {
    return lateStarts < MAX_LATE_STARTS;
  }

  async function startOverLate(call: StepCall, error: unknown): Promise<StepResult> {
    lateStarts += 1;
    const requestedMs = Math.max(FIRST_BACKOFF_MS, requestedDelayMs(applicationFailureOf(error)));
    await pause(allowedDelayMs(requestedMs, deadlineMs));
    return runActivity(withBegunPriority(start, withNewDeadline(call, 1)));
  }

  /** Starts a limited step over in the main queue, because its worker has no overflow queue for the service. */
  function waitInMainQueue(call: StepCall, error: unknown, begunMs: number): Promise<StepResult> {
    stalledMs += now() - begunMs;
    if (isGivenUp()) throw error;
    return runActivity(withNewDeadline(call, 1, atMostLeft(deadlineMs)));
  }

  async function moveTo(overflow: Overflow, call: StepCall, error: unknown): Promise<StepResult> {
    stalledMs = Math.min(now() - firstMs, overflow.stalledMs);
    if (isGivenUp()) throw error;
    if (overflow.delayMs > 0) {
      const pausedMs = now();
      await pause(allowedDelayMs(overflow.delayMs, atMostLeft(Infinity), deadlineMs));
      stalledMs += now() - pausedMs;
    }
    return runActivity(withNewDeadline(call, overflow.earlierAttempts), overflow.taskQueue);
  }

  function isGivenUp(): boolean {
    return stalledMs >= deadlineMs * STALLED_DEADLINES.least;
  }

  function atMostLeft(timeoutMs: number): number {
    const leftMs = Math.ceil(deadlineMs * STALLED_DEADLINES.most - stalledMs);
    return Math.min(timeoutMs, Math.max(FIRST_BACKOFF_MS, leftMs));
  }

  /**
   * Returns the options for an overflow queue, with time for one call after the deadline. The task at the head of a long
   * queue is always about to time out, and its call must not be cut off.
   */
  function optionsIn(taskQueue: string, { options }: StepCall): StepCall['options'] {
    return {
      ...options,
      taskQueue,
      scheduleToStartTimeout: atMostLeft(deadlineMs),
      scheduleToCloseTimeout: atMostLeft(deadlineMs + options.startToCloseTimeout),
    };
  }

  function withNewDeadline(
    call: StepCall,
    attempts: number,
    scheduleToCloseTimeout = Math.max(deadlineMs, call.options.startToCloseTimeout),
  ): StepCall {
    const options = { ...call.options, scheduleToCloseTimeout };
    return afterAttempts({ ...call, options }, attempts);
  }
}

/** Starts a step over only after a timeout. Every saga but an order takes this path. */
function scheduleThroughTimeouts(
  schedule: Scheduler['schedule'],
  start: SagaStart,
  first: StepCall,
  deadlineMs: number,
): Promise<StepResult> {
  let hasHadLastChance = false;
  const run = (call: StepCall): Promise<StepResult> =>
    schedule(call, (failed, error) => {
      const kind = timeoutKindOf(error);
      if (kind === 'queued') return run(asRepeat(failed));
      if (kind === 'failed' || hasHadLastChance) throw error;
      hasHadLastChance = true;
      return run(withBegunPriority(start, withTimeForOneCall(asRepeat(failed), deadlineMs)));
    });
  return run(first);
}

/**
 * Lets an attempt that begins within the deadline end after it. Without priorities, the task at the head of a long queue
 * is always about to time out, so a backlog would cut off the last chance too.
 */
function withTimeForOneCall(call: StepCall, deadlineMs: number): StepCall {
  const options = {
    ...call.options,
    scheduleToStartTimeout: deadlineMs,
    scheduleToCloseTimeout: deadlineMs + call.options.startToCloseTimeout,
  };
  return { ...call, options };
}

const isRetryable = (error: unknown): boolean =>
  error instanceof ActivityFailure &&
  (error.cause instanceof TimeoutFailure || applicationFailureOf(error)?.nonRetryable === false);

function overflowOf(error: unknown): Overflow | undefined {
  const failure = applicationFailureOf(error);
  const isOverflow = failure?.type === SAGA_FAILURES.stepLimited && failure.nonRetryable;
  return isOverflow ? (failure.details?.[0] as Overflow | undefined) : undefined;
}

function failureKindOf(error: unknown): FailureKind {
  const failure = applicationFailureOf(error);
  if (failure?.type === SAGA_FAILURES.stepUnknown && failure.nonRetryable) return 'late';
  const lastType = failure?.type ?? earlierFailureOf(error)?.applicationFailureInfo?.type;
  if (lastType === SAGA_FAILURES.stepLimited) return 'limited';
  const kind = timeoutKindOf(error);
  // An overflow queue's own timeout applies to each attempt.
  return kind === 'queued' && earlierFailureOf(error) ? 'retry-queued' : kind;
}

function timeoutKindOf(error: unknown): FailureKind {
  if (!(error instanceof ActivityFailure && error.cause instanceof TimeoutFailure)) return 'failed';
  if (error.cause.timeoutType === 'SCHEDULE_TO_START') return 'queued';
  if (!earlierFailureOf(error)) return 'cut-off';
  const wasRunning = Number(error.failure?.activityFailureInfo?.startedEventId) > 0;
  return wasRunning ? 'failed' : 'retry-queued';
}

/** Returns the failure of the last attempt before a timeout. It is raw, because the SDK does not decode it. */
function earlierFailureOf(error: unknown): ActivityFailure['failure'] | null {
  const isTimeout = error instanceof ActivityFailure && error.cause instanceof TimeoutFailure;
  return isTimeout ? error.failure?.cause?.cause : undefined;
}
