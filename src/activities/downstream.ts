/** Calls a downstream service, and sorts its response: done, rejected, or unknown and retried. */
import { log } from '@temporalio/activity';
import { ApplicationFailure } from '@temporalio/common';
import { FAILURES } from '../domain/failures.js';
import type { Service } from '../platform/config.js';
import type { StepAttempt } from '../saga/common/index.js';
import { post } from './http.js';
import type { Body, KeyedPost, ServiceResponse } from './http.js';

/** The fields that every step and compensation gets. The saga adds the key. */
export interface Keyed {
  readonly key: string;
  readonly orderId: string;
}

/** 4xx statuses that do not say whether the call took effect, or that an operator can fix. */
const RETRIED_STATUSES = new Set([401, 403, 408, 409, 425, 429]);

/**
 * Makes a forward call.
 *
 * @param call `isDone` checks the body of a 201. `rejections` maps the service's problem types to failure types.
 * @returns the response body.
 */
export async function postStep(
  service: Service,
  attempt: StepAttempt,
  call: KeyedPost & {
    readonly isDone: (body: Body) => boolean;
    readonly rejections?: Readonly<Record<string, string>>;
  },
): Promise<Body> {
  const response = await definiteResponse(service, attempt, call);
  const { status, body, problem = '' } = response;
  if (status === 201 && body !== undefined && call.isDone(body)) return body;
  if (status < 300) throw unreadable(call, response);
  const rejection = new Map(Object.entries(call.rejections ?? {})).get(problem);
  const isVoided = status === 409 && problem.endsWith('-voided');
  const type = status === 402 || status === 422 ? rejection : isVoided && FAILURES.stepVoided;
  if (!type) throw unexpected(FAILURES.stepRejected, call, response);
  const message = describe(call, response);
  throw ApplicationFailure.create({ type, message, nonRetryable: true, category: 'BENIGN' });
}

/** Makes a compensating call. @param call `outcome` is what the service returns if this call takes effect. */
export async function postCompensation(
  service: Service,
  attempt: StepAttempt,
  call: KeyedPost & { readonly name: string; readonly outcome: string },
): Promise<{ outcome: string }> {
  const response = await definiteResponse(service, attempt, call);
  if (response.status >= 300) throw unexpected(FAILURES.undoRefused, call, response);
  const repeated = `already-${call.outcome}`;
  const outcome = [call.outcome, repeated, 'voided'].find(
    (one) => one === response.body?.['outcome'],
  );
  if (outcome === undefined) throw unreadable(call, response);
  if (outcome === repeated)
    log.info(`${call.name} skipped (already compensated)`, { key: call.key });
  return { outcome };
}

/** @throws a retryable `StepUnknown` for a redirect and for a status that may pass. */
async function definiteResponse(
  service: Service,
  attempt: StepAttempt,
  call: KeyedPost,
): Promise<ServiceResponse> {
  const response = await post(service, call, attempt.signal);
  const { status, problem = '' } = response;
  const isConflict = problem === 'idempotency-key-reused' || problem.endsWith('-voided');
  if ((status >= 200 && status < 300) || (status === 409 && isConflict)) return response;
  if (status >= 400 && status < 500 && !RETRIED_STATUSES.has(status)) return response;
  const nextRetryDelay = attempt.retryDelayMs(response.retryAfterMs);
  throw ApplicationFailure.create({
    type: FAILURES.stepUnknown,
    message: describe(call, response),
    ...(nextRetryDelay !== undefined && { nextRetryDelay }),
  });
}

const describe = ({ path }: KeyedPost, { status, problem }: ServiceResponse): string =>
  `${path} returned ${status}${problem === undefined ? '' : ` ${problem}`}`;

/** A 2xx outside the contract may still have taken effect, so it is retried. */
const unreadable = (call: KeyedPost, response: ServiceResponse): Error =>
  ApplicationFailure.retryable(
    `${describe(call, response)} with an unreadable body`,
    FAILURES.stepUnknown,
  );

function unexpected(type: string, call: KeyedPost, response: ServiceResponse): Error {
  log.error(describe(call, response), { key: call.key, failure: type });
  return ApplicationFailure.nonRetryable(describe(call, response), type);
}
