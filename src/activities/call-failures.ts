/** The failures that a service's response can become, and their messages. */
import { activityInfo, log } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import { FAILURES } from '../domain/failures.ts';
import { formatMoney } from '../domain/money.ts';
import { partialCaptureIn } from '../domain/partial-capture.ts';
import { factsOf, summaryOf } from '../platform/downstream/meaning.ts';
import type { Facts } from '../platform/downstream/meaning.ts';
import type { ServiceResponse } from '../platform/downstream/response.ts';
import type { StepAttempt } from '../saga/model/index.ts';

/** A call waits for this share of the time for which it has been failing, so a short fault delays it little. */
const BACKOFF_SHARE = 0.25;

/** A step's longest backoff, as in the library's retry policy. `retryDelayMs` adds that policy's limit of a minute. */
const MAX_SHARE_OF_DEADLINE = 0.1;

export interface TimedResponse extends ServiceResponse {
  /** How long the call took, with any wait for its turn. */
  readonly elapsedMs: number;
}

export interface NamedCall {
  readonly path: string;
  /** The value of the `Idempotency-Key` header. */
  readonly key: string;
  /** The call's name in messages. Default: the path. */
  readonly label?: string;
}

const describe = ({ path, label = path }: NamedCall, response: ServiceResponse): string =>
  `${label} returned ${summaryOf(response)}`;

/**
 * Makes the failure that has Temporal retry the call under the same key, because it may have taken effect.
 *
 * @param flaw what is wrong with the body, if the status is 2xx.
 */
export function unknownOutcome(
  call: NamedCall,
  response: TimedResponse,
  attempt: StepAttempt,
  flaw = '',
): Error {
  const nextRetryDelay = attempt.retryDelayMs(delayAfter(response, attempt));
  const why =
    response.status < 300
      ? ` with a body that does not confirm the call: ${flaw}`
      : causeOf(response);
  const capture = partialCaptureIn(response.body);
  return ApplicationFailure.create({
    type: response.status === 429 ? FAILURES.stepLimited : FAILURES.stepUnknown,
    ...(capture && response.status === 503 && { details: [capture] }),
    message: `${describe(call, response)}${why}`,
    ...(nextRetryDelay !== undefined && { nextRetryDelay }),
  });
}

/**
 * Lengthens `Retry-After` as a fault lasts. Many calls at its pace would meet a provider's rate limit, and a 429 starts
 * their deadlines over.
 *
 * A step that waits keeps the service's delay, because a wake cannot end an activity's backoff.
 */
function delayAfter(response: TimedResponse, { hasWaited }: StepAttempt): number {
  const { status, retryAfterMs, elapsedMs } = response;
  if (status === 429 || !(retryAfterMs > 0) || hasWaited) return retryAfterMs;
  const info = activityInfo();
  // A stuck call's deadline is 0, so its delay does not grow here.
  const deadlineMs = info.scheduleToCloseTimeoutMs;
  const spentMs = info.currentAttemptScheduledTimestampMs - info.scheduledTimestampMs + elapsedMs;
  // The time spent may include a backlog. The sum is too large if earlier responses have asked for less.
  const failingMs = Math.min(spentMs, earlierDelaysMs(retryAfterMs, info.attempt - 1));
  const backoffMs = Math.min(
    failingMs * BACKOFF_SHARE,
    // A service that returns just in time still gets its call.
    (deadlineMs - spentMs) / 2,
    deadlineMs * MAX_SHARE_OF_DEADLINE,
  );
  return Math.max(retryAfterMs, Math.floor(backoffMs));
}

/** The sum of a call's delays so far. They equal `Retry-After` until a share of their sum is longer. */
function earlierDelaysMs(retryAfterMs: number, retries: number): number {
  const evenRetries = Math.min(retries, 1 / BACKOFF_SHARE);
  return retryAfterMs * evenRetries * (1 + BACKOFF_SHARE) ** (retries - evenRetries);
}

/** Explains an error response, as in " (payment_unreadable: the provider has charged $20.00)". */
function causeOf({ status, problem, body = {} }: ServiceResponse): string {
  // A framework's own error may quote the order, so the message does not.
  if (status >= 400 && status < 500 && status !== 429 && problem === undefined)
    return '. "npx order-saga conformance" shows the body';
  const { failureCode } = factsOf(body);
  if (failureCode === undefined) return '';
  const capture = partialCaptureIn(body);
  if (capture === undefined) return ` (${failureCode})`;
  return ` (${failureCode}: the provider has charged ${formatMoney(capture.amountCharged, capture.currency)})`;
}

/** Makes the failure for a rejection that the contract foresees, such as a declined card. */
export function rejected(
  type: string,
  call: NamedCall,
  response: ServiceResponse,
  facts: Facts,
): Error {
  return ApplicationFailure.create({
    type,
    message: describe(call, response),
    details: [facts],
    nonRetryable: true,
    category: 'BENIGN',
  });
}

/** Makes the failure for any other definite error, and logs it. */
export function unexpected(type: string, call: NamedCall, response: ServiceResponse): Error {
  log.error(describe(call, response), { key: call.key, failure: type });
  return ApplicationFailure.nonRetryable(describe(call, response), type);
}
