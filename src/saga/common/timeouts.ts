import type { Limits, StepLimits, StepWait } from './definition.ts';

/** Temporal retries an activity after this long without a heartbeat, sooner than after the step timeout. */
export const HEARTBEAT_TIMEOUT_MS = 6_000;

/** The first backoff is about as long as a service takes to restart. */
export const FIRST_BACKOFF_MS = 500;

/** The longest time between two attempts of a stuck call. */
export const MAX_STUCK_BACKOFF_MS = 600_000;

/** The time that an attempt has, before its call, to read the saga's row. */
export const ROW_CHECK_MS = 1_000;

/** The time that an attempt has, after its call, to report why it failed before Temporal times it out. */
export const REPORT_MARGIN_MS = 500;

/** How much longer than `limits.stepTimeoutMs` an attempt may take. Allow for it in deadlines and shutdown grace times. */
export const ATTEMPT_OVERHEAD_MS = ROW_CHECK_MS + REPORT_MARGIN_MS;

/** A first workflow task or attempt that comes later than this may come from a restored backup of Temporal. */
export const RESTORED_AFTER_MS = 60_000;

/** In a day-long outage, thousands of compensations must not retry every second. */
const MAX_BACKOFF_MS = 60_000;

/** A delay must leave this much of the deadline for the next attempt. */
const MIN_ATTEMPT_MS = 1_000;

/**
 * Returns the longest backoff, which is at most a tenth of the deadline: Temporal gives up early if the next delay
 * would pass it.
 */
export const maxBackoffMs = (deadlineMs = Infinity): number =>
  Math.min(MAX_BACKOFF_MS, Math.ceil(deadlineMs / 10));

/**
 * How long to wait when a service asks for a delay: as requested, up to a minute, if another attempt then fits.
 * Otherwise half of the time left, but no less than the longest backoff, so that retries do not speed up.
 */
export function allowedDelayMs(
  requestedMs: number,
  leftMs = Infinity,
  deadlineMs = leftMs,
): number {
  const delayMs = Math.min(requestedMs, MAX_BACKOFF_MS);
  if (delayMs + MIN_ATTEMPT_MS <= leftMs) return delayMs;
  return Math.min(delayMs, Math.max(Math.ceil(leftMs / 2), maxBackoffMs(deadlineMs)));
}

/** How long a step with this `wait` waits for its event: its own deadline, or else the saga's, or 30 minutes. */
export const waitDeadlineMs = (wait: StepWait | undefined, limits: Limits): number =>
  (wait?.deadlineSeconds ?? limits.waitDeadlineSeconds ?? 1_800) * 1_000;

/**
 * The time that all other compensations of a saga get before its last one begins. The order app promises that refund
 * within 30 s of the first compensation, also on a busy worker.
 */
const HEAD_STARTS_MS = 15_000;

/** A healthy call ends within this time, so the compensations also take effect in turn after a pause of the workers. */
const MIN_HEAD_START_MS = 1_000;

/** How long a compensation may hold up the next: an equal share of the time that is left. */
export const headStartMs = (
  spentMs: number,
  laterCompensations: number,
  totalMs = HEAD_STARTS_MS,
): number => Math.max(MIN_HEAD_START_MS, Math.floor((totalMs - spentMs) / laterCompensations));

/** An event that comes before the wait is stored wakes nobody, so the first poll is early. */
export const FIRST_POLL_MS = 5_000;

/** Doubles up to the step's interval. It is at least a twentieth of the wait so far, which keeps the history short. */
export function pollDelayMs(wait: StepWait | undefined, waitedMs: number): number {
  const intervalMs = (wait?.pollSeconds ?? 60) * 1_000;
  return Math.ceil(
    Math.max(Math.min(intervalMs, Math.max(FIRST_POLL_MS, waitedMs)), waitedMs / 20),
  );
}

/** A step's own timeout also extends the saga's deadlines, which would otherwise cut it short. */
export function limitsOfStep(saga: Limits, own: StepLimits = {}): Required<StepLimits> {
  const leastMs = own.stepTimeoutMs ?? 0;
  return {
    stepTimeoutMs: own.stepTimeoutMs ?? saga.stepTimeoutMs,
    stepDeadlineMs: own.stepDeadlineMs ?? Math.max(saga.stepDeadlineMs, leastMs),
    attentionAfterSeconds:
      own.attentionAfterSeconds ?? Math.max(saga.attentionAfterSeconds, leastMs / 1_000),
  };
}

const DEFAULT_LIMITS: Limits = {
  stepTimeoutMs: 10_000,
  stepDeadlineMs: 300_000,
  attentionAfterSeconds: 900,
  recordTtlSeconds: 86_400,
};

/** Fills in the defaults. @throws TypeError for a limit that is not a positive number. */
export function limitsWith(given: Partial<Limits> = {}): Limits {
  const limits = { ...DEFAULT_LIMITS, ...given };
  for (const [name, value] of Object.entries(limits)) {
    if (Number.isFinite(value) && value > 0) continue;
    throw new TypeError(`limits.${name} must be a positive number, not ${String(value)}.`);
  }
  return limits;
}
