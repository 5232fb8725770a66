import type { PartialCapture } from '../../../domain/partial-capture.ts';
import { Problem } from '../../../platform/http/problem.ts';
import type { ProblemOptions } from '../../../platform/http/problem.ts';
import { providerLimited, providerUnavailable } from '../problems.ts';
import { AccountFault, KeySpent, Rejected } from './provider.ts';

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
  /** What the provider has taken, if that is what differs from the record. */
  readonly charged: PartialCapture | undefined;

  constructor(code: Unreadable['code'], message: string, charged?: PartialCapture) {
    super(message);
    this.code = code;
    this.charged = charged;
  }
}

/** The provider has done nothing for this call, because of its rate limit. */
export class Limited extends Error {
  override readonly name: string = 'Limited';
}

/** The fields that tell a caller that a repeat will not help. */
const lastingCause = (cause: unknown): Pick<ProblemOptions, 'fields'> =>
  cause instanceof Unreadable ? { fields: { failureCode: cause.code, ...cause.charged } } : {};

/** Adds the cause to the 503 of a read. It stays a 503, because a 404 would say that nothing was charged. */
export function explainRead(error: unknown): never {
  const cause = error instanceof Problem ? error.cause : undefined;
  if (!(cause instanceof Error) || cause instanceof Limited) throw error;
  // A read has no deadline, so its 429 stays one in an outage. For `audit`, a 503 may be about this payment alone.
  if (cause.cause instanceof Limited) unknownOutcome(cause.cause);
  throw providerUnavailable({
    cause,
    detail: cause.message,
    ...lastingCause(cause),
  });
}

/** Turns a failed provider call into a 503, or into a 429 if it was limited. */
export function unknownOutcome(cause: unknown): never {
  if (cause instanceof Limited) throw providerLimited({ cause });
  throw cause instanceof Problem ? cause : providerUnavailable({ cause, ...lastingCause(cause) });
}

/** Whether the provider may have stored this error under the call's idempotency key. */
export const isStored = (error: unknown): boolean =>
  error instanceof Rejected || error instanceof KeySpent || error instanceof AccountFault;

/** Whether the key is known to hold an account fault, which may have been fixed since. */
export const isOldFault = (error: unknown): boolean =>
  error instanceof AccountFault && error.isReplay;
