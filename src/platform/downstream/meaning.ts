/** What a downstream response means. One that fits nothing here leaves the outcome unknown, and is retried. */
import { ORDER_LIMITS } from '../../domain/limits.ts';
import { isDefiniteProblem, isDefiniteStatus } from '../../domain/rejections.ts';
import type { Body, ServiceResponse } from './response.ts';

/** Values of a `status`, `state` or `outcome` field that agree with a success. Any other word may be a decline. */
const SUCCESSES: readonly string[] = [
  ...['ok', 'success', 'successful', 'succeeded', 'done', 'complete', 'completed', 'confirmed'],
  ...['created', 'accepted', 'approved', 'active', 'true', '200', '201'],
  ...['charged', 'captured', 'submitted_for_settlement', 'paid'],
  ...['settled', 'settling', 'processed'],
  ...['reserved', 'allocated'],
];

/** After a charge, a capture, a refund or a return, these say that nothing has moved. */
const AUTHORIZED: readonly string[] = ['authorized', 'authorised', 'held', 'requires_capture'];

/** These are a success only of a refund or a return. After a charge or a reservation, they say that it is gone. */
const GIVEN_BACK: readonly string[] = [
  'refunded',
  'partially_refunded',
  'released',
  'restocked',
  'returned',
];

/** A success leaves these fields out, or empty. */
const FAILURE_FIELDS: readonly string[] = ['error', 'errors', 'declineCode'];

interface ForwardCall {
  readonly path: string;
  readonly key: string;
  readonly body: Body;
}

function isSuccess(value: unknown, { path }: Pick<ForwardCall, 'path'>): boolean {
  const word = textOf(value ?? '').replace(/^already[-_]/, '');
  // Go sends "" for a field that is not set.
  if (word === '' || SUCCESSES.includes(word)) return true;
  if (path.endsWith('/refunds') || path.endsWith('/returns')) return GIVEN_BACK.includes(word);
  return AUTHORIZED.includes(word) && !path.endsWith('/charges') && !path.endsWith('/capture');
}

/**
 * Whether a forward call has taken effect. The caller still checks the fields that its contract requires.
 *
 * 201 says so by itself. A repeated call may get 200, or 203 through a proxy. But so may a maintenance page, so that
 * body has to name the call, and must not contradict it.
 */
export function isApplied({ status, body }: ServiceResponse, call: ForwardCall): boolean {
  if (body === undefined) return false;
  if (status !== 200 && status !== 203) return status === 201;
  const agrees = (name: string): boolean =>
    textOf(body[name] ?? call.body[name]) === textOf(call.body[name] ?? body[name]);
  const namesCall = Object.values(body).includes(call.key) || typeof body['orderId'] === 'string';
  return (
    namesCall &&
    ['orderId', 'currency'].every(agrees) &&
    ['status', 'state', 'outcome'].every((name) => isSuccess(body[name], call)) &&
    !body['error'] &&
    body['success'] !== false
  );
}

/**
 * Why a success of the payment or the inventory service contradicts itself, or undefined if it does not. Some
 * frameworks return 201 for every POST, whatever the handler has decided.
 */
export function contradictionIn(
  { status, body = {} }: ServiceResponse,
  call: Pick<ForwardCall, 'path'>,
): string | undefined {
  if (![200, 201, 203].includes(status)) return undefined;
  const failure = FAILURE_FIELDS.find((one) => !isEmpty(body[one]));
  if (failure !== undefined) return `its "${failure}" is not empty`;
  if (body['success'] === false) return 'its "success" is false';
  // Stripe's charge has an object as its `outcome`.
  const names = ['status', 'state', ...(typeof body['outcome'] === 'string' ? ['outcome'] : [])];
  const name = names.find((one) => !isSuccess(body[one], call));
  return (
    name &&
    `its "${name}" is ${wordOf(body[name])}, which is not a known success. A rejection needs its documented problem type, and a success needs no "${name}"`
  );
}

/** The message goes into a workflow history, so it must not hold a service's free text. */
const wordOf = (value: unknown): string =>
  /^[\w.:-]{1,64}$/.test(textOf(value)) ? textOf(value) : 'something other than one word';

/** PHP sends `[]` in place of no error, and Go `{ code: 0, message: "" }`. */
const isEmpty = (value: unknown): boolean =>
  typeof value === 'object' && value !== null ? Object.values(value).every(isEmpty) : !value;

const textOf = (value: unknown): string =>
  typeof value === 'string' ? value.toLowerCase() : JSON.stringify(value ?? null);

/** Whether the service has taken a call whose result comes later. The caller still checks that it names the call. */
export const isAccepted = ({ status, body }: ServiceResponse): boolean =>
  status === 202 && body?.['status'] === 'pending';

/** The `outcome` that a compensating call reports. Undefined unless the call has succeeded. */
export const outcomeOf = ({ status, body }: ServiceResponse): unknown =>
  status >= 200 && status < 300 ? body?.['outcome'] : undefined;

/** Whether the service itself has rejected the call, so that a retry would change nothing. */
export function isDefiniteError(response: ServiceResponse): boolean {
  const { status, problem, body } = response;
  // The two differ if a gateway has changed the status (RFC 9457, 5).
  const own = typeof body?.['status'] === 'number' ? body['status'] : status;
  return problem !== undefined && isDefiniteStatus(own) && isDefiniteProblem(status, problem);
}

/** The problem type of a business rejection, such as `payment-declined`. */
export const rejectionOf = (response: ServiceResponse): string | undefined =>
  isDefiniteError(response) && (response.status === 402 || response.status === 422)
    ? response.problem
    : undefined;

/** Whether a compensation has blocked the forward call. */
export const isVoided = (response: ServiceResponse): boolean =>
  isDefiniteError(response) && response.status === 409 && /-voided$/.test(response.problem ?? '');

/** "404 not-found", for messages. It holds no secret, and so may go into a workflow history. */
export function summaryOf({ status, problem, location }: ServiceResponse): string {
  if (problem !== undefined) return `${status} ${problem}`;
  if (status >= 300 && status < 400 && location !== undefined) {
    return `${status}, a redirect to ${location.origin}`;
  }
  return status >= 400 ? `${status} without a problem document of the service` : String(status);
}

/** The details of a response that support staff may see. */
export interface Facts {
  readonly paymentId?: string;
  readonly declineCode?: string;
  readonly failureCode?: string;
  /** The SKUs that are out of stock. */
  readonly skus?: readonly string[];
}

const MAX_SKUS = 100;

const CODE_FIELDS = ['paymentId', 'declineCode', 'failureCode'];

/** The fields that `factsOf` and `outcomeOf` read. */
export const CONTRACT_FIELDS: readonly string[] = [...CODE_FIELDS, 'skus', 'outcome'];

/** Ignores a field of another form: the facts go into a workflow history, and must not hold a service's free text. */
export function factsOf(body: Body): Facts {
  const codes = CODE_FIELDS.map((name) => [name, body[name]] as const).filter(
    ([, value]) => typeof value === 'string' && /^[\w.:-]{1,255}$/.test(value),
  );
  const skus = [body['skus']].flat().filter(isSku).slice(0, MAX_SKUS);
  return { ...Object.fromEntries(codes), ...(skus.length > 0 && { skus }) };
}

const isSku = (value: unknown): value is string =>
  typeof value === 'string' && Array.from(value).length <= ORDER_LIMITS.skuLength;
