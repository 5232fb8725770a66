import {
  ActivityFailure,
  ApplicationFailure,
  CancellationScope,
  condition,
  defineSignal,
  isCancellation,
  setHandler,
  sleep,
} from '@temporalio/workflow';
import {
  FIRST_POLL_MS,
  isPending,
  partsOf,
  pollDelayMs,
  SAGA_FAILURES,
  stepOf,
  waitDeadlineMs,
  WAKE_SIGNAL,
} from '../common/index.ts';
import type { SagaDefinition, SagaStart, StepResult } from '../common/index.ts';
import type { SagaCalls } from './calls.ts';
import { applicationFailureOf } from './failures.ts';
import type { Progress } from './progress.ts';

/** Calls a step. @param isRepeat whether the step has been called before in this run. */
type Call = (isRepeat: boolean) => Promise<StepResult>;

interface Waits {
  /** Makes a step's first call. */
  readonly begin: (call: Call) => Promise<StepResult>;
  /**
   * Calls the step until its result is no longer pending.
   *
   * @throws `WaitExpired` after the deadline. Its detail says whether the last call reported "pending".
   */
  readonly untilDecided: (
    name: string,
    first: StepResult,
    call: Call,
    hasDeadline?: boolean,
  ) => Promise<StepResult>;
}

/** Accepts the wake signal. It only leads to another call, so early, late, repeated and lost signals are harmless. */
export function openWaits(
  definition: SagaDefinition,
  start: SagaStart,
  progress: Progress,
  calls: SagaCalls,
): Waits {
  const { limits, stepExecution, isSwept, waitSecondsByStep } = start;
  let isWoken = false;
  setHandler(defineSignal(WAKE_SIGNAL), () => void (isWoken = true));

  return { begin, untilDecided };

  function begin(call: Call): Promise<StepResult> {
    // Next to a local activity, a replay may see a signal at another point. A stale one only costs a call.
    if (stepExecution !== 'local') isWoken = false;
    return call(false);
  }

  async function untilDecided(
    name: string,
    first: StepResult,
    call: Call,
    hasDeadline = true,
  ): Promise<StepResult> {
    if (!isPending(first.result)) return first;
    const waitingSince = progress.of(name).waitingSince ?? new Date().toISOString();
    const expiresAt = new Date(Date.parse(waitingSince) + deadlineMsOf(name)).toISOString();
    progress.update(name, { waitingSince, expiresAt }, { reported: first.result });
    await calls.recordProgress(`Waiting: ${name}`);
    const timer = new CancellationScope();
    try {
      return await poll(name, call, hasDeadline ? timer : undefined);
    } finally {
      timer.cancel();
    }
  }

  function deadlineMsOf(name: string): number {
    const deadlineSeconds = waitSecondsByStep?.[partsOf(definition, name).step];
    const wait = deadlineSeconds ? { deadlineSeconds } : stepOf(definition, name).wait;
    return waitDeadlineMs(wait, limits);
  }

  async function poll(name: string, call: Call, timer?: CancellationScope): Promise<StepResult> {
    const { wait } = stepOf(definition, name);
    const begunMs = Date.now();
    // The deadline is a timer and not a reading of the clock, so that a new release may change the deadline without
    // breaking replay.
    const deadline = { hasPassed: false };
    timer
      ?.run(() => sleep(deadlineMsOf(name), { summary: `Deadline: ${name}` }))
      .then(
        () => (deadline.hasPassed = true),
        () => undefined,
      );
    const isChecked = isSwept && !wait?.ignoresSweep;
    let mustPoll = false;
    for (;;) {
      const waitedMs = Date.now() - begunMs;
      // Histories have a timer here, so a wait with checks sets one that the deadline overtakes.
      const isQuiet = isChecked && timer && !mustPoll && waitedMs >= FIRST_POLL_MS;
      const delayMs = isQuiet ? deadlineMsOf(name) : pollDelayMs(wait, waitedMs);
      await condition(() => isWoken || deadline.hasPassed, delayMs, {
        summary: `Until the next poll: ${name}`,
      });
      // The last call comes after the deadline, so that a lost event does not cancel a step that has succeeded.
      const isLast = deadline.hasPassed;
      isWoken = false;
      const result = await call(true).catch(ignoreOutage);
      if (result !== undefined && !isPending(result.result)) return result;
      // After an outage, the wake that led to this call may not come again. No check reads a step that is stored as stuck,
      // as an earlier run may have left it.
      mustPoll = result === undefined || result.before?.state === 'stuck';
      if (!isLast) continue;
      const type = SAGA_FAILURES.waitExpired;
      throw ApplicationFailure.retryable(
        'Still pending at its deadline',
        type,
        result !== undefined,
      );
    }
  }
}

/** Rethrows only a cancel or a final error. A service that is down or limited for a step deadline does not end the wait. */
function ignoreOutage(error: unknown): undefined {
  const { nonRetryable, type } = applicationFailureOf(error) ?? {};
  const isFinal =
    isCancellation(error) || (nonRetryable === true && type !== SAGA_FAILURES.stepLimited);
  if (error instanceof ActivityFailure && !isFinal) return undefined;
  throw error;
}
