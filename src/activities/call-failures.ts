/** The failures that a service's response can become, and their messages. */
import { log } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import { FAILURES } from '../domain/failures.js';
import { formatMoney } from '../domain/money.js';
import { partialCaptureIn } from '../domain/partial-capture.js';
import { factsOf, summaryOf } from '../platform/downstream/meaning.js';
import type { Facts } from '../platform/downstream/meaning.js';
import type { ServiceResponse } from '../platform/downstream/response.js';
import type { StepAttempt } from '../saga/model/index.js';

export interface NamedCall {
  readonly path: string;
  /** The value of the `Idempotency-Key` header. */
  readonly key: string;
  /** The call's name in messages. Default: the path. */
  readonly label?: string;
}

export const describe = ({ path, label = path }: NamedCall, response: ServiceResponse): string =>
  `${label} returned ${summaryOf(response)}`;

/**
 * Makes the failure that has Temporal retry the call under the same key, because it may have taken effect.
 *
 * @param flaw what is wrong with the body, if the status is 2xx.
 */
export function unknownOutcome(
  call: NamedCall,
  response: ServiceResponse,
  attempt: StepAttempt,
  flaw = '',
): Error {
  const nextRetryDelay = attempt.retryDelayMs(response.retryAfterMs);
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
