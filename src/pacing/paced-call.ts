/**
 * Makes a call at its service's pace. What cannot be made soon waits in Temporal, where it holds no worker's slot.
 *
 * The path of a 429:
 *
 * 1. `callAtPace`, below, reports it to the service's throttle, and ends the activity with an `Overflow`.
 * 2. The workflow schedules the step again, in the service's overflow queue (`src/saga/workflow/start-over.ts`).
 * 3. A worker polls that queue only when it has a turn (`overflow-queues.ts`). `throttle.ts` decides which calls need a
 *    turn and which goes first. `rate-limiter.ts` gives out the turns, by what the service has recently served.
 * 4. `callInTurn`, below, sends the call again, with a turn for each further 429.
 * 5. After a deadline without a result, the step is back at 1. The `Overflow` says for how long the service has returned
 *    only 429 (`streaks.ts`), and the workflow cancels the order once that is too long. A call that was never sent goes out
 *    before that, without a turn.
 *
 * A call that cannot queue, such as a compensation, stays in the main queue. It gets the next turn, and Temporal retries it.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { activityInfo } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import { AT_LIMIT } from '../domain/failing-calls.ts';
import { FAILURES } from '../domain/failures.ts';
import type { Service } from '../platform/config/config.ts';
import { isDefiniteError, summaryOf } from '../platform/downstream/meaning.ts';
import type { ServiceResponse } from '../platform/downstream/response.ts';
import { ATTEMPT_OVERHEAD_MS } from '../saga/model/index.ts';
import type { Overflow } from '../saga/internal/index.ts';
import type { StepAttempt } from '../saga/model/index.ts';
import type { PacedCall } from './streaks.ts';
import type { Throttle } from './throttle.ts';

/** How long a call waits for its turn in the worker, if it could also wait in the overflow queue. */
const PATIENCE_MS = 1_000;

/** The delay after a 429 without `Retry-After`. */
const DEFAULT_DELAY_MS = 500;

/** The share of an attempt's time that waiting may take. The call needs the rest. */
const WAITING_SHARE = 0.5;

/**
 * Up to this many 429s, a step goes back into the overflow queue as a new activity. A retry would count as an attempt,
 * and a payment with several attempts is read before its commit, which spends the allowance. But retries add no history.
 */
const MAX_UNCOUNTED_429S = 6;

/** An untried call needs no turn after this many deadlines of only 429s. That is before `STALLED_DEADLINES` in `start-over.ts`. */
const OUT_OF_TURN_DEADLINES = 2.3;

export interface Limit {
  readonly throttle: Throttle;
  /** The task queue for steps that wait for this service. Workers take its tasks at the service's pace. */
  readonly overflowQueue: string;
}

export interface PacedService extends Service {
  readonly limit: Limit;
}

interface Call extends PacedCall {
  /** The call's name in messages. */
  readonly label: string;
  readonly send: () => Promise<ServiceResponse>;
}

/** Sends a call when it has its turn. @returns any response but a 429. @throws ApplicationFailure `StepLimited`. */
export async function callAtPace(
  { limit }: PacedService,
  attempt: StepAttempt,
  call: Call,
): Promise<ServiceResponse> {
  const { taskQueue, isLocal } = activityInfo();
  const { signal, canOverflow, timeoutMs = 0 } = attempt;
  const waitMs = timeoutMs * WAITING_SHARE;
  if (taskQueue === limit.overflowQueue || call.isCompensation)
    return callInTurn(limit, attempt, call, waitMs);
  const { throttle } = limit;
  const hasTurn = await throttle.takeTurn(
    canOverflow || isLocal
      ? { ...call, signal, place: 'canQueue', patienceMs: Math.min(PATIENCE_MS, waitMs) }
      : { ...call, signal, place: 'cannotQueue', patienceMs: waitMs },
  );
  // A payment keeps its pace, because nothing is charged yet.
  const isUntried = !throttle.pacesFirstCall && throttle.countOf(call.key) === 0;
  // The other orders' 429s from before an untried step began do not count against it.
  const stalledMs = Math.min(
    throttle.stalledMs(call.key),
    (isUntried ? attempt.waitedMs : undefined) ?? Infinity,
  );
  const maySend = hasTurn || (isUntried && isOutOfTime(attempt, stalledMs));
  const response = maySend ? await sendAndReport(throttle, call) : undefined;
  if (response !== undefined && response.status !== 429) return response;
  const message = messageOf(call, response);
  if (!canOverflow) throw retried(attempt, message, response?.retryAfterMs);
  if (response === undefined) throw overflowed(limit, message, stalledMs);
  throw overflowed(limit, message, throttle.stalledMs(call.key), delayAfter(response));
}

/**
 * Whether the workflow may give the step up if this attempt fails. An untried call then goes out without a turn. No
 * sooner, because such calls could keep a service over a limit that also counts rejected calls.
 */
function isOutOfTime({ canOverflow }: StepAttempt, stalledMs: number): boolean {
  const { isLocal, scheduleToCloseTimeoutMs } = activityInfo();
  // A regular activity follows a local one. A saga without the flag `isLevel5` ends at its first deadline.
  if (!canOverflow) return !isLocal;
  const leastDeadlineMs = scheduleToCloseTimeoutMs - ATTEMPT_OVERHEAD_MS;
  return stalledMs >= leastDeadlineMs * OUT_OF_TURN_DEADLINES;
}

/**
 * Sends a compensation, or the call of a task from the overflow queue. It repeats a 429 within the attempt, because the
 * call would otherwise fall behind new orders.
 */
async function callInTurn(
  limit: Limit,
  attempt: StepAttempt,
  call: Call,
  waitMs: number,
): Promise<ServiceResponse> {
  const { throttle } = limit;
  const { signal } = attempt;
  const endMs = performance.now() + waitMs;
  let response: ServiceResponse | undefined;
  const takeTurn = (): Promise<boolean> =>
    throttle.takeTurn({
      ...call,
      signal,
      place: response === undefined && !call.isCompensation ? 'queued' : 'cannotQueue',
      patienceMs: endMs - performance.now(),
    });
  while (await takeTurn()) {
    response = await sendAndReport(throttle, call);
    if (response.status !== 429) return response;
    const delayMs = delayAfter(response);
    if (performance.now() + delayMs >= endMs) break;
    await sleep(delayMs, undefined, { signal });
  }
  const message = messageOf(call, response);
  if (
    call.isCompensation ||
    response === undefined ||
    throttle.countOf(call.key) > MAX_UNCOUNTED_429S
  ) {
    throw retried(attempt, message, response?.retryAfterMs);
  }
  throw overflowed(limit, message, throttle.stalledMs(call.key), delayAfter(response));
}

async function sendAndReport(throttle: Throttle, call: Call): Promise<ServiceResponse> {
  const response = await call.send();
  if (response.status === 429) throttle.record(call, 'limited');
  else if (response.status < 300 || isDefiniteError(response)) throttle.record(call, 'served');
  return response;
}

const delayAfter = ({ retryAfterMs }: ServiceResponse): number =>
  retryAfterMs > 0 ? retryAfterMs : DEFAULT_DELAY_MS;

const messageOf = ({ label }: Call, response: ServiceResponse | undefined): string =>
  response === undefined
    ? `${label} was not called yet, ${AT_LIMIT}`
    : `${label} returned ${summaryOf(response)}`;

function retried(attempt: StepAttempt, message: string, retryAfterMs = NaN): Error {
  const nextRetryDelay = attempt.retryDelayMs(retryAfterMs);
  return ApplicationFailure.create({
    type: FAILURES.stepLimited,
    message,
    ...(nextRetryDelay !== undefined && { nextRetryDelay }),
  });
}

/** Ends this activity, so that the workflow schedules the step in the overflow queue. */
function overflowed(
  { overflowQueue }: Limit,
  message: string,
  stalledMs: number,
  delayMs = 0,
): Error {
  const overflow: Overflow = {
    taskQueue: overflowQueue,
    delayMs,
    stalledMs: Math.round(stalledMs),
    earlierAttempts: activityInfo().attempt - 1,
  };
  return ApplicationFailure.create({
    type: FAILURES.stepLimited,
    message,
    details: [overflow],
    nonRetryable: true,
    category: 'BENIGN',
  });
}
