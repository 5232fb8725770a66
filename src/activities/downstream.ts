/** Calls a downstream service, and turns its response into a result or a failure: rejected, or unknown and retried. */
import { log } from '@temporalio/activity';
import { FAILURES } from '../domain/failures.ts';
import { subjectsOf } from '../pacing/limit-scope.ts';
import { callAtPace } from '../pacing/paced-call.ts';
import type { PacedService } from '../pacing/paced-call.ts';
import type { PacedCall } from '../pacing/streaks.ts';
import type { Service } from '../platform/config/config.ts';
import { callService } from '../platform/downstream/client.ts';
import { flawOfValue } from '../platform/downstream/details.ts';
import type { FlawOf } from '../platform/downstream/details.ts';
import {
  CONTRACT_FIELDS,
  contradictionIn,
  factsOf,
  isAccepted,
  isApplied,
  isDefiniteError,
  isVoided,
  outcomeOf,
  rejectionOf,
} from '../platform/downstream/meaning.ts';
import type { Facts } from '../platform/downstream/meaning.ts';
import type { Body, ServiceResponse } from '../platform/downstream/response.ts';
import { addAttributes, inSpan, traceHeaders } from '../platform/tracing/tracing.ts';
import { pending } from '../saga/model/index.ts';
import type { Pending, StepAttempt } from '../saga/model/index.ts';
import { reasonOf } from '../util/reason-of.ts';
import { rejected, unexpected, unknownOutcome } from './call-failures.ts';
import type { NamedCall, TimedResponse } from './call-failures.ts';

/** The fields that every step and compensation gets. The saga adds the key. */
export interface Keyed {
  readonly key: string;
  readonly orderId: string;
}

interface KeyedPost extends NamedCall, Pick<PacedCall, 'isCompensation'> {
  /** The body must be the same bytes on every attempt, or the service treats a retry as a different request. */
  readonly body: Body;
  readonly headers?: Readonly<Record<string, string>>;
  /** Stricter checks of declared details, by field name. */
  readonly flaws?: Readonly<Record<string, FlawOf>>;
}

type SuccessCheck =
  | {
      /** Checks the body of a response that `isApplied`. */
      readonly isDone: (body: Body) => boolean;
      /** What `isDone` checks, for the error message. */
      readonly needs?: string;
      /** Whether a 201 with an error, or with a state that is no known success, is an unknown outcome. */
      readonly checksState?: boolean;
    }
  | {
      /** Why a 2xx is no success, or undefined if it is one. */
      readonly flawOf: (response: ServiceResponse) => string | undefined;
    };

interface StepPost<Result> extends KeyedPost {
  /**
   * Picks the fields that the workflow gets from a success. They must be JSON, and they enter the history.
   * Throw if a needed field is missing: the outcome is then unknown, and the call is repeated under its key.
   */
  readonly result?: (body: Body) => Result | Promise<Result>;
  /** Checks the body of a 202. */
  readonly isPending?: (body: Body) => boolean;
  /** The details that a 202 reports only for the wait. */
  readonly waitFields?: readonly string[];
  /** Maps the service's problem types to failure types. */
  readonly rejections?: Readonly<Record<string, string>>;
}

/** Makes a forward call. It returns the step's `details`, and the fields of `result` or else the contract's facts. */
export function postStep<Result extends object = Facts>(
  service: Service,
  attempt: StepAttempt,
  call: StepPost<Result> & SuccessCheck,
): Promise<NoInfer<Result> | Pending>;
export async function postStep(
  service: Service,
  attempt: StepAttempt,
  call: StepPost<object> & SuccessCheck,
): Promise<object> {
  const response = await post(service, call, attempt);
  const { body = {} } = response;
  // Details are merged, so only a null takes the place of an earlier one.
  const cleared = attempt.hasWaited ? (call.waitFields ?? []).map((name) => [name, null]) : [];
  const reported = (): Facts => ({
    ...(Object.fromEntries(cleared) as Facts),
    ...reportedIn(body, call, attempt),
  });
  const isSuccess = response.status < 300;
  const flaw = isSuccess ? flawOfSuccess(response, call) : undefined;
  if (isSuccess && flaw === undefined) {
    if (call.result === undefined) return reported();
    const details = Object.entries(reported()).filter(([name]) =>
      attempt.detailFields?.includes(name),
    );
    try {
      return { ...Object.fromEntries(details), ...fieldsOf(await call.result(body)) };
    } catch (error) {
      throw unknownOutcome(call, response, attempt, reasonOf(error));
    }
  }
  if (isAccepted(response) && call.isPending?.(body))
    return pending(reportedIn(body, call, attempt));
  if (!isDefiniteError(response)) throw unknownOutcome(call, response, attempt, flaw);
  const rejections = new Map(Object.entries(call.rejections ?? {}));
  const type = isVoided(response)
    ? FAILURES.stepVoided
    : rejections.get(rejectionOf(response) ?? '');
  // The service has accepted this very request, so a wrong URL or a bad deploy is the likely cause. A forward-only
  // step is not compensated after such an error, but asks for an operator.
  const isForwardOnly = attempt.retries !== undefined;
  if (type === undefined && attempt.hasWaited && !isForwardOnly)
    throw unknownOutcome(call, response, attempt);
  if (type === undefined) throw unexpected(FAILURES.stepRejected, call, response);
  throw rejected(type, call, response, reported());
}

/** Rejects what would lose its value as a step's result, such as a list or a string. */
function fieldsOf(result: object): object {
  if (Object.prototype.toString.call(result) === '[object Object]') return result;
  throw new TypeError('`result` must return an object with fields');
}

function flawOfSuccess(
  response: ServiceResponse,
  call: KeyedPost & SuccessCheck,
): string | undefined {
  if ('flawOf' in call) return call.flawOf(response);
  const { status, body = {}, flaw } = response;
  if (!call.isDone(body)) return flaw ?? `it lacks ${call.needs ?? 'a field of the contract'}`;
  const contradiction = call.checksState ? contradictionIn(response, call) : undefined;
  if (contradiction !== undefined || isApplied(response, call)) return contradiction;
  if (status !== 200 && status !== 203) return flaw ?? 'a success has the status 200 or 201';
  return flaw ?? 'it does not name the key or the order, or reports another state than success';
}

/** Makes a compensating call. @param call `outcome` is what the service returns if this call takes effect. */
export async function postCompensation(
  service: Service,
  attempt: StepAttempt,
  call: KeyedPost & { readonly name: string; readonly outcome: string },
): Promise<Facts & { outcome: string }> {
  const response = await post(service, { ...call, isCompensation: true }, attempt);
  if (isDefiniteError(response)) throw unexpected(FAILURES.undoRefused, call, response);
  const repeated = `already-${call.outcome}`;
  const outcome = [call.outcome, repeated, 'voided'].find((one) => one === outcomeOf(response));
  if (outcome === undefined) {
    const flaw = response.flaw ?? `its "outcome" is not ${call.outcome}, ${repeated} or voided`;
    throw unknownOutcome(call, response, attempt, flaw);
  }
  if (outcome === repeated)
    log.info(`${call.name} skipped (already compensated)`, { key: call.key });
  return { ...reportedIn(response.body ?? {}, call, attempt), outcome };
}

/** Picks the contract's facts, and the other fields that the step declares in `details`. An unusable one fails no order. */
function reportedIn(body: Body, call: KeyedPost, { detailFields = [] }: StepAttempt): Facts {
  const { key, path, label = path, flaws } = call;
  const usable = Object.entries(body)
    .filter(([name]) => detailFields.includes(name) && !CONTRACT_FIELDS.includes(name))
    .filter(([name, value]) => {
      if (value === null) return false;
      const flaw = (flaws?.[name] ?? flawOfValue)(value);
      if (flaw !== undefined) log.warn(`dropped "${name}" of ${label}: it ${flaw}`, { key });
      return flaw === undefined;
    });
  return { ...Object.fromEntries(usable), ...factsOf(body) };
}

async function post(
  service: Service,
  { path, label = path, key, body, headers: own, isCompensation }: KeyedPost,
  attempt: StepAttempt,
): Promise<TimedResponse> {
  const { signal, tenant } = attempt;
  const begunMs = performance.now();
  const send = (): Promise<ServiceResponse> =>
    inSpan(`POST ${label}`, { isCall: true }, async () => {
      const headers = { ...own, ...traceHeaders() };
      const call = { method: 'POST', path, key, body, headers } as const;
      const response = await callService({ ...service, tenant }, call, signal);
      addAttributes({
        'http.request.method': 'POST',
        'http.response.status_code': response.status,
      });
      return response;
    });
  const subjects = subjectsOf(tenant, body);
  const response = await (hasLimit(service)
    ? callAtPace(service, attempt, { key, subjects, isCompensation, label, send })
    : send());
  return { ...response, elapsedMs: performance.now() - begunMs };
}

/** The worker gives each service a limit. A service that a fork or a test has built by hand may have none. */
const hasLimit = (service: Service): service is PacedService => 'limit' in service;
