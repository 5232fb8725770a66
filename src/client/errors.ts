import type { Problem } from './schemas.ts';
import type { ApiResponse, ErrorDetails } from './types.ts';

/** The API or the client has rejected a call, or the client has given up. */
export class OrderSagaError extends Error {
  override readonly name: string = 'OrderSagaError';
  /** The problem's slug, such as `idempotency-key-reused`, or `outcome-unknown` if the client has given up. */
  readonly type: string;
  /** If true, the request may have taken effect, or still may. Repeat it with the same key and body. */
  readonly outcomeUnknown: boolean;
  readonly idempotencyKey: string | undefined;
  /** The order's ID, if the API has named it. */
  readonly orderId: string | undefined;
  /** The HTTP status of the last attempt, if it got a response. */
  readonly status: number | undefined;
  readonly problem: Problem | undefined;
  readonly lastResponse: ApiResponse | undefined;

  constructor(type: string, message: string, details: ErrorDetails = {}) {
    super(message, details.cause === undefined ? {} : { cause: details.cause });
    this.type = type;
    this.outcomeUnknown = details.outcomeUnknown ?? false;
    this.idempotencyKey = details.idempotencyKey;
    this.orderId = details.orderId;
    this.status = details.lastResponse?.status;
    this.problem = details.problem;
    this.lastResponse = details.lastResponse;
  }
}

export const invalid = (message: string): OrderSagaError =>
  new OrderSagaError('validation-failed', message);

/** @returns undefined unless the body is a problem document of the API. A proxy may have its own. */
export const problemOf = ({ status, json }: ApiResponse): Problem | undefined =>
  status >= 400 && slugOf(json) !== '' ? (json as unknown as Problem) : undefined;

/** The slug of one of the API's problems, or an empty string for any other body. */
export const slugOf = ({ type }: { readonly type?: unknown }): string =>
  (typeof type === 'string' ? /^\/problems\/(.+)$/.exec(type)?.[1] : undefined) ?? '';

/** "Title. What to do next." */
export function problemText({ status, json }: ApiResponse): string {
  const { title, detail } = json;
  if (typeof title !== 'string') return `The API returned ${status}.`;
  return typeof detail === 'string' ? `${title}. ${detail}` : title;
}
