import {
  ActivityCancellationType,
  ActivityFailure,
  ApplicationFailure,
  proxyActivities,
  proxyLocalActivities,
  sleep,
  TemporalFailure,
} from '@temporalio/workflow';
import type { ActivityOptions } from '@temporalio/workflow';
import {
  askedWaitMs,
  FAILURES,
  LOCAL_ATTEMPT_MS,
  maxBackoffMs,
  REFUSALS,
  REPORT_MARGIN_MS,
} from './constants.js';
import type { Activities, Attempts, Limits, RefusalDetails, UnknownDetails } from './types.js';
import { localAttemptMs, summaryOf } from './local-attempts.js';
import type { OrderCall, LocalAttempts } from './local-attempts.js';

/** 500 ms before the second regular attempt: a restart takes about that long. */
const FIRST_BACKOFF_MS = 500;

/** 5 s, five heartbeats: finds a dead worker sooner than the attempt's own limit would. */
const HEARTBEAT_TIMEOUT_MS = 5_000;

/** 15 s a write: above the time a statement may take, so that Postgres says no before Temporal gives up. */
const WRITE_TIMEOUT_MS = 15_000;

const RETRY_FOR_EVER = { initialInterval: FIRST_BACKOFF_MS, maximumInterval: maxBackoffMs() };

/** 10 minutes between attempts at an undo that has asked for a person: an outage of hours leaves thousands of them. */
const STUCK_BACKOFF_MS = 600_000;

/** The last of Temporal's five, of which all other calls have the third. */
const LAST_PRIORITY = 5;

/** Failures after which asking again is of no use. */
const DEFINITE: ReadonlySet<string | undefined> = new Set([
  ...REFUSALS.keys(),
  FAILURES.stepVoided,
  FAILURES.stepRejected,
  FAILURES.undoRefused,
]);

/**
 * Tells a failure of the world, that an activity ended with, from an error of our own. The failure of a
 * regular activity comes wrapped in an `ActivityFailure`, that of a local one bare (SDK 1.24).
 */
export const isActivityError = (error: unknown): error is TemporalFailure =>
  error instanceof TemporalFailure;

/** The type of the `ApplicationFailure` that ended an activity; undefined for a timeout and anything else. */
export function failureType(error: unknown): string | undefined {
  return applicationFailure(error)?.type ?? undefined;
}

/**
 * Whether a service said no before it can have done anything: it was asked once. After a call without an answer it may
 * have forgotten what it refused, and take that call when it arrives.
 */
export function isRefusedAtOnce(error: unknown): boolean {
  const failure = applicationFailure(error);
  // An older worker tells no details.
  const details = failure?.details?.[0] as RefusalDetails | undefined;
  return REFUSALS.has(failure?.type ?? undefined) && details?.isFirstCall !== false;
}

/**
 * Makes a forward step, local first: one short attempt inside the workflow task, which spares the way
 * through the server, and on anything but a definite answer the regular activity, visible in the Web UI
 * and retried with the same key until the step's deadline. A worker that dies in the local attempt repeats
 * the whole task; the keys absorb it.
 *
 * @param next what follows when it is done: the local attempt goes on with it.
 * @throws TemporalFailure, a definite one as `failureType` tells, or another when the deadline has passed.
 * @throws CancelledFailure when the workflow was cancelled, after the attempt has ended.
 */
export async function attemptStep(
  limits: Limits,
  local: LocalAttempts,
  call: OrderCall<Attempts>,
  next: readonly OrderCall[],
): Promise<Attempts> {
  let remainingMs = limits.stepDeadlineMs - localAttemptMs(limits);
  try {
    return await local.attempt(call, next);
  } catch (error) {
    if (!isActivityError(error)) throw error;
    remainingMs = await waitToRetry(error, remainingMs);
  }
  const { attempts } = await call.make(patientActivities(limits, call.summary, until(remainingMs)));
  return { attempts: 1 + attempts };
}

/**
 * Makes an undo, unless it was made with the decision: a regular activity, retried until it is done, refused for good
 * or out of time.
 *
 * @param deadlineMs all attempts together; undefined retries for ever.
 * @param isAsked whether a person wants it tried: then it does not wait for its turn behind all other calls.
 * @throws TemporalFailure, `UndoRefused` as `failureType` tells where trying again is of no use.
 */
export async function attemptUndo<T>(
  limits: Limits,
  local: LocalAttempts,
  call: OrderCall<T>,
  deadlineMs?: number,
  isAsked = false,
): Promise<T> {
  const made = local.takeMade(call);
  if (made !== undefined) return made;
  const failure = local.takeFailure(call);
  const remainingMs =
    failure === undefined || deadlineMs === undefined
      ? deadlineMs
      : await waitToRetry(failure, deadlineMs);
  const patience = remainingMs === undefined ? forEver(isAsked) : until(remainingMs);
  return call.make(patientActivities(limits, call.summary, patience));
}

/**
 * Waits for as long as a service has asked for that gave no definite answer, and as the time lets it.
 *
 * @returns what is then left of the time.
 * @throws error where it is definite, or nothing is left.
 */
async function waitToRetry(error: TemporalFailure, remainingMs: number): Promise<number> {
  const failure = applicationFailure(error);
  if (DEFINITE.has(failure?.type ?? undefined)) throw error;
  const details = failure?.details?.[0] as UnknownDetails | undefined;
  const { retryAfterMs = 0, isAsked = false } = details ?? {};
  const waitMs = isAsked
    ? askedWaitMs(retryAfterMs, remainingMs)
    : Math.min(retryAfterMs, remainingMs);
  if (waitMs > 0) await sleep(waitMs);
  if (waitMs >= remainingMs) throw error;
  return remainingMs - waitMs;
}

/**
 * Writes to the order's rows, local first, and retried until Postgres has it.
 *
 * @param attempt the first attempt, where it is to make further calls, too.
 */
export async function writeOrder<T>(
  call: OrderCall<T>,
  attempt = (): Promise<T> =>
    call.make(
      proxyLocalActivities<Activities>({
        startToCloseTimeout: LOCAL_ATTEMPT_MS,
        retry: { maximumAttempts: 1 },
        summary: summaryOf([call]),
      }),
    ),
): Promise<T> {
  try {
    return await attempt();
  } catch (error) {
    if (!isActivityError(error)) throw error;
  }
  return writeDurably(call);
}

/** Writes to the order's rows what others may act on: not before all that led to it is in the history. */
export function writeDurably<T>(call: OrderCall<T>): Promise<T> {
  return call.make(
    proxyActivities<Activities>({
      startToCloseTimeout: WRITE_TIMEOUT_MS,
      retry: RETRY_FOR_EVER,
      summary: summaryOf([call]),
    }),
  );
}

function patientActivities(limits: Limits, summary: string, patience: ActivityOptions): Activities {
  return proxyActivities<Activities>({
    startToCloseTimeout: limits.stepTimeoutMs + REPORT_MARGIN_MS,
    ...patience,
    heartbeatTimeout: HEARTBEAT_TIMEOUT_MS,
    // Written out: unset, SDK 1.24 acts as TRY_CANCEL, and the undo would overtake the call that it undoes.
    cancellationType: ActivityCancellationType.WAIT_CANCELLATION_COMPLETED,
    summary,
  });
}

/** Where calls hang, those of stuck undos alone would take all places of the workers. */
function forEver(isAsked: boolean): ActivityOptions {
  const retry = { ...RETRY_FOR_EVER, maximumInterval: STUCK_BACKOFF_MS };
  return isAsked ? { retry } : { retry, priority: { priorityKey: LAST_PRIORITY } };
}

function until(deadlineMs: number): ActivityOptions {
  const maximumInterval = maxBackoffMs(deadlineMs);
  const initialInterval = Math.min(FIRST_BACKOFF_MS, maximumInterval);
  return { scheduleToCloseTimeout: deadlineMs, retry: { initialInterval, maximumInterval } };
}

function applicationFailure(error: unknown): ApplicationFailure | undefined {
  const failure = causeOf(error);
  return failure instanceof ApplicationFailure ? failure : undefined;
}

/** Why an activity failed, be it a regular or a local one. */
export const causeOf = (error: unknown): unknown =>
  error instanceof ActivityFailure ? error.cause : error;
