import { Problem } from '../../../platform/http/problem.js';
import { providerUnavailable } from '../problems.js';
import { AccountFault, KeySpent, Rejected } from './provider.js';

/** The provider rejected the request itself, and no bank declined it. The shop's set-up may be the cause. */
export class InvalidRequest extends Rejected {
  readonly explanation: string;

  constructor(code: string, explanation: string) {
    super(code);
    this.explanation = explanation;
  }
}

/** One payment cannot be read, although the provider is up. A repeat gets the same result. */
export class Unreadable extends Error {
  readonly code: 'payment_unknown' | 'payment_unreadable';

  constructor(code: Unreadable['code'], message: string) {
    super(message);
    this.code = code;
  }
}

/** Adds the cause to the 503 of a read. It stays a 503, because a 404 would say that nothing was charged. */
export function explainRead(error: unknown): never {
  const cause = error instanceof Problem ? error.cause : undefined;
  if (!(cause instanceof Error)) throw error;
  throw providerUnavailable({
    cause,
    detail: cause.message,
    ...(cause instanceof Unreadable && { fields: { failureCode: cause.code } }),
  });
}

/** Turns a failed provider call into a 503. */
export function unknownOutcome(cause: unknown): never {
  throw cause instanceof Problem ? cause : providerUnavailable({ cause });
}

/** Whether the provider may have stored this error under the call's idempotency key. */
export const isStored = (error: unknown): boolean =>
  error instanceof Rejected || error instanceof KeySpent || error instanceof AccountFault;

/** Whether the key is known to hold an account fault, which may have been fixed since. */
export const isOldFault = (error: unknown): boolean =>
  error instanceof AccountFault && error.isReplay;
