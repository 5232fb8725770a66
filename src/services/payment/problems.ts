import { RETRY_AFTER_SECONDS } from '../../platform/http/app.ts';
import { Problem } from '../../platform/http/problem.ts';
import type { ProblemOptions } from '../../platform/http/problem.ts';
import { problemTypes } from '../../platform/http/protocol-problems.ts';

export const PAYMENT_PROBLEMS = problemTypes({
  'payment-declined': {
    status: 402,
    title: 'The payment was declined',
    detail: 'Nothing was charged, and a repeat under this key gets the same response.',
  },
  'duplicate-order': {
    status: 422,
    title: "Another order has a payment under the client's key",
    detail: 'Nothing was charged, and a repeat under this key gets the same response.',
  },
  'charge-voided': {
    status: 409,
    title: 'The charge was compensated',
    detail:
      'This key was refunded or voided and can never charge again. Use a new key for a new charge.',
  },
  'refund-failed': {
    status: 422,
    title: 'The refund failed',
    detail: 'Nothing was refunded, and a repeat under this key gets the same response.',
  },
  'refund-needs-operator': {
    status: 422,
    title: 'The refund needs an operator',
    detail: 'The service will not send this refund again. Check the payment at the provider.',
  },
  'provider-limited': {
    status: 429,
    title: 'The payment provider is limiting calls',
    detail: 'The call is not done yet. Repeat it with the same key, after `Retry-After`.',
  },
  'provider-unavailable': {
    status: 503,
    title: 'The payment provider gave no definite response',
    detail: 'The outcome is not known yet. Repeat the call with the same key.',
  },
});

/** The 503 for an outcome that is not known yet, with `Retry-After`. */
export const providerUnavailable = (options: ProblemOptions = {}): Problem =>
  new Problem(PAYMENT_PROBLEMS['provider-unavailable'], withRetryAfter(options));

/** The 429 for a call that the provider's rate limit has stopped, with `Retry-After`. */
export const providerLimited = (options: ProblemOptions): Problem =>
  new Problem(PAYMENT_PROBLEMS['provider-limited'], withRetryAfter(options));

const withRetryAfter = (options: ProblemOptions): ProblemOptions => ({
  ...options,
  headers: { 'retry-after': String(RETRY_AFTER_SECONDS), ...options.headers },
});

/** What to do about a refund that failed with this code, if a dispute is the cause. */
export function disputeAdvice(failureCode: string | null): string | undefined {
  if (failureCode !== 'charge_disputed' && failureCode !== 'charge_for_pending_refund_disputed')
    return undefined;
  return 'The charge is disputed. Accept or contest the dispute at the provider, and do not pay the disputed amount by other means.';
}
