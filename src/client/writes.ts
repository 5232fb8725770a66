/** The calls that take an idempotency key: what they check before sending, and which responses are their results. */
import type { Call } from './connection.ts';
import { invalid, OrderSagaError, problemOf, slugOf } from './errors.ts';
import { DEFAULT_WAIT_SECONDS } from './timing.ts';
import type {
  ApiResponse,
  PlaceResult,
  RefundParams,
  RefundResult,
  WriteOptions,
} from './types.ts';

/** The parameter's type is loose, because JavaScript callers may pass anything. */
export function keyed(
  options: Partial<WriteOptions> | undefined,
): Pick<Call<unknown>, 'method' | 'idempotencyKey' | 'waitSeconds'> {
  const idempotencyKey = options?.idempotencyKey;
  const waitSeconds = options?.waitSeconds ?? DEFAULT_WAIT_SECONDS;
  if (!idempotencyKey) {
    const message = 'idempotencyKey is required. Use the same key for each retry of one attempt.';
    throw new OrderSagaError('idempotency-key-missing', message);
  }
  // `fetch` would trim or reject other text. The API checks the rest.
  if (typeof idempotencyKey !== 'string' || !/^(?! )[ -~]+(?<! )$/.test(idempotencyKey)) {
    const message = 'idempotencyKey must be a string of 1 to 255 visible ASCII characters.';
    throw new OrderSagaError('idempotency-key-invalid', message);
  }
  if (!Number.isInteger(waitSeconds) || waitSeconds < 0)
    throw invalid('waitSeconds must be a whole number of at least 0.');
  return { method: 'POST', idempotencyKey, waitSeconds };
}

/** JSON leaves out a field that is undefined, and the API would then refund or restock all that remains. */
export function refundBody(params: Partial<RefundParams> | undefined): object {
  const given = params ?? {};
  const { amount, ...rest } = given;
  if (amount === 'all' || ('replaces' in given && !('amount' in given))) {
    const lost = (['replaces', 'items'] as const).find((name) => name in rest && !rest[name]);
    if (lost === undefined) return rest;
    throw invalid(
      `${lost} has no value. Give it one, or send a number as the amount. To refund all that remains, send amount 'all' without ${lost}.`,
    );
  }
  if (typeof amount === 'number' && Number.isSafeInteger(amount) && amount >= 0)
    return { amount, ...rest };
  const found = typeof amount === 'string' ? `the text "${String(amount)}"` : String(amount);
  throw invalid(`amount must be a whole number of minor units from 0, or 'all'. It is ${found}.`);
}

export function placeResultOf(response: ApiResponse): PlaceResult | undefined {
  const { status, json } = response;
  const { orderId, sagaId, nextAction, declineCode, skus, step, code, final } = json;
  if (typeof orderId !== 'string') return undefined;
  if (isSuccess(response, 'confirmed', 'processing'))
    return resultOf(response, {
      orderId,
      sagaId,
      status: json['status'],
      nextAction,
    }) as PlaceResult;
  const hasEnded = problemOf(response) && (status === 402 || status === 422 || final === true);
  if (!hasEnded) return undefined;
  const why = { reason: slugOf(json), declineCode, skus, step, code };
  return resultOf(response, { orderId, sagaId, status: 'cancelled', ...why }) as PlaceResult;
}

export function refundResultOf(response: ApiResponse): RefundResult | undefined {
  const { json } = response;
  const { refundId, orderId } = json;
  if (typeof refundId !== 'string') return undefined;
  if (isSuccess(response, 'succeeded', 'pending')) return resultOf(response, json) as RefundResult;
  if (slugOf(json) !== 'refund-failed') return undefined;
  return resultOf(response, { refundId, orderId, status: 'failed' }) as RefundResult;
}

const isSuccess = ({ status, json }: ApiResponse, ended: string, open: string): boolean =>
  (status === 201 && json['status'] === ended) || (status === 202 && json['status'] === open);

/** Leaves out the fields without a value. */
function resultOf(response: ApiResponse, fields: ApiResponse['json']): object {
  const present = Object.entries(fields).filter(([, value]) => (value ?? null) !== null);
  const replayed = response.headers.get('idempotent-replayed') === 'true';
  const result = { ...Object.fromEntries(present), replayed };
  return Object.defineProperty(result, 'lastResponse', { value: response });
}
