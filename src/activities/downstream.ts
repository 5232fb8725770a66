import { activityInfo, cancellationSignal, Context, heartbeat } from '@temporalio/activity';
import {
  ApplicationFailure,
  ApplicationFailureCategory,
  CancelledFailure,
} from '@temporalio/common';
import { request } from 'undici';
import { FAILURES } from '../domain/failures.js';
import { HEARTBEAT_INTERVAL_MS } from '../domain/limits.js';
import { reasonOf } from '../platform/reason-of.js';
import { addFacts, inSpan, traceHeaders } from '../platform/tracing/tracing.js';
import { timeLeftMs } from './in-turn.js';
import { retryAfterMs } from './retry-after.js';

/** A service of another team: where it is and how we show who we are. */
export interface Downstream {
  readonly baseUrl: string;
  /** Sent as a bearer token; undefined where the service asks for none. */
  readonly token: string | undefined;
}

/** The details of a `StepUnknown`, where the service said when to come back. */
export interface UnknownDetails {
  readonly retryAfterMs: number;
  /** That a workflow has yet to see what its deadline allows. An older worker says the time that is slept. */
  readonly isAsked?: true;
}

export interface KeyedCall {
  readonly path: string;
  /** Sent as `Idempotency-Key`. */
  readonly key: string;
  /** Byte-equal on every attempt: a service must not take a retry for another request. */
  readonly body: Readonly<Record<string, unknown>>;
}

/** An answer that came whole. */
export interface Answer {
  readonly status: number;
  /** The parsed body, undefined where it is no JSON object. */
  readonly document: Readonly<Record<string, unknown>> | undefined;
  /** The problem's slug, undefined where the answer is no problem document. */
  readonly problem: string | undefined;
  readonly retryAfterMs: number | undefined;
}

/** 64 KiB: our services answer with some 300 bytes; more is not for us, and must not fill the memory. */
const MAX_ANSWER_BYTES = 65_536;

/** Statuses that say nothing about whether the call took effect, or that an operator can heal. */
const UNKNOWN_STATUSES = new Set([401, 403, 408, 409, 425, 429]);

/**
 * Posts once with an idempotency key and returns what the service said, if it said something definite.
 *
 * @throws ApplicationFailure `StepUnknown`, retried, where the answer is none: unreadable, redirected or a status that
 *   may pass. What else it throws, `withAttemptLimits` makes of it.
 */
export async function callOnce(
  downstream: Downstream,
  call: KeyedCall,
  signal: AbortSignal,
): Promise<Answer> {
  const answer = await inSpan(`POST ${call.path}`, { isCall: true }, () =>
    post(downstream, call, signal),
  );
  if (isDefinite(answer)) return answer;
  throw ApplicationFailure.create({
    type: FAILURES.stepUnknown,
    message: `${call.path} answered ${answer.status}${answer.problem === undefined ? '' : ` ${answer.problem}`}`,
    ...retryAfter(answer.retryAfterMs),
  });
}

/** Twice: the server reads the delay, and a workflow the details, as the SDK decodes no delay for it. */
function retryAfter(retryAfterMs: number | undefined) {
  return retryAfterMs === undefined
    ? {}
    : {
        nextRetryDelay: retryAfterMs,
        details: [{ retryAfterMs, isAsked: true } satisfies UnknownDetails],
      };
}

/** A 2xx is not definite by itself: its reader checks that it is the documented one. */
function isDefinite({ status, problem }: Answer): boolean {
  if (status === 409) {
    return problem === 'idempotency-key-reused' || (problem?.endsWith('-voided') ?? false);
  }
  return (
    (status >= 200 && status < 300) ||
    (status >= 400 && status < 500 && !UNKNOWN_STATUSES.has(status))
  );
}

/** An answer that is not what the contract says, though its status is fine: it may have happened, so ask again. */
export function unreadable(call: KeyedCall, answer: Answer): ApplicationFailure {
  return ApplicationFailure.retryable(
    `${call.path} answered ${answer.status} with an unreadable body`,
    FAILURES.stepUnknown,
  );
}

/** A definite no of the world. It is no error of anyone, so it raises no error metric and no warning. */
export function refusal(type: string, message: string, ...details: unknown[]): ApplicationFailure {
  return ApplicationFailure.create({
    type,
    message,
    details,
    nonRetryable: true,
    category: ApplicationFailureCategory.BENIGN,
  });
}

/**
 * Runs one attempt under one timer and one controller; reports life each second.
 *
 * The attempt ends with the activity's time limit, and then counts as unknown: the call may have arrived. So does a
 * forward one that is cancelled. An undo is not left alone with its call: who cancels it is a person who may settle the
 * matter by other means, and must know whether the service has done it.
 *
 * @throws ApplicationFailure what `attempt` throws as one; `StepUnknown`, retried, for every other error.
 * @throws CancelledFailure when the activity was cancelled, unless there was something definite by then.
 */
export async function withAttemptLimits<T>(
  direction: 'forward' | 'undo',
  attempt: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const { isLocal } = activityInfo();
  const limitMs = timeLeftMs();
  // Not AbortSignal.any: on Node 20 its timeout can be garbage-collected and never fire.
  const controller = new AbortController();
  const cancelled = cancellationSignal();
  const context = Context.current();
  const isCalledOff = (): boolean => context.cancellationDetails?.cancelRequested === true;
  const abort = (): void => controller.abort();
  const hearCancel = (): void => {
    if (direction === 'forward' || !isCalledOff()) abort();
  };
  const timer = setTimeout(abort, limitMs);
  const beat = isLocal ? undefined : setInterval(() => heartbeat(), HEARTBEAT_INTERVAL_MS);
  cancelled.addEventListener('abort', hearCancel, { once: true });
  try {
    if (cancelled.aborted) abort();
    return await attempt(controller.signal);
  } catch (cause) {
    if (cause instanceof ApplicationFailure) throw cause;
    if (isCalledOff()) {
      throw new CancelledFailure('Cancelled while the call was under way');
    }
    const what = controller.signal.aborted
      ? cancelled.aborted
        ? whyEnded(context.cancellationDetails)
        : `no answer within ${limitMs} ms`
      : reasonOf(cause);
    throw ApplicationFailure.create({ type: FAILURES.stepUnknown, message: what });
  } finally {
    clearTimeout(timer);
    clearInterval(beat);
    cancelled.removeEventListener('abort', hearCancel);
  }
}

/** Why an attempt was ended from outside that nobody has called off. */
function whyEnded(details: Context['cancellationDetails']): string {
  if (details?.paused === true) return 'somebody has paused this activity: unpause it to go on';
  if (details?.reset === true) return 'somebody has reset this activity';
  return details?.workerShutdown === true ? 'the worker is shutting down' : 'its time is over';
}

async function post(downstream: Downstream, call: KeyedCall, signal: AbortSignal): Promise<Answer> {
  // It follows no redirect, which could carry the token and the order elsewhere.
  const answering = request(`${downstream.baseUrl.replace(/\/$/, '')}${call.path}`, {
    method: 'POST',
    headers: {
      'content-type': 'application/json',
      'accept-encoding': 'identity',
      'idempotency-key': call.key,
      ...traceHeaders(),
      ...(downstream.token === undefined ? {} : { authorization: `Bearer ${downstream.token}` }),
    },
    body: JSON.stringify(call.body),
    signal,
    // The attempt has its own.
    headersTimeout: 0,
    bodyTimeout: 0,
  });
  // While it connects, undici hears of no abort.
  const { statusCode: status, headers, body } = await Promise.race([answering, aborted(signal)]);
  addFacts({ 'http.request.method': 'POST', 'http.response.status_code': status });
  const document = parseObject(await readText(body));
  const type = document?.['type'];
  return {
    status,
    document,
    problem:
      typeof type === 'string' && type.startsWith('/problems/')
        ? type.slice('/problems/'.length)
        : undefined,
    retryAfterMs: retryAfterMs(headers['retry-after']?.toString()),
  };
}

function aborted(signal: AbortSignal): Promise<never> {
  return new Promise((_resolve, reject) => {
    const end = (): void => reject(new Error('given up'));
    if (signal.aborted) end();
    else signal.addEventListener('abort', end, { once: true });
  });
}

async function readText(response: AsyncIterable<Uint8Array>): Promise<string> {
  const chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of response) {
    length += chunk.length;
    if (length > MAX_ANSWER_BYTES) throw new Error('the answer is too large');
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString('utf8');
}

function parseObject(text: string): Readonly<Record<string, unknown>> | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === 'object' && value !== null && !Array.isArray(value)
      ? (value as Record<string, unknown>)
      : undefined;
  } catch {
    return undefined;
  }
}
