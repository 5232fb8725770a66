/** Classifies the SDK's errors (https://docs.stripe.com/error-low-level). The originals hold secrets, so none is rethrown. */
import type { FastifyBaseLogger } from 'fastify';
import Stripe from 'stripe';
import { InvalidRequest, Limited, Unreadable } from '../adapter/provider-errors.ts';
import { AccountFault, KeySpent, Rejected } from '../adapter/provider.ts';

export type Log = Pick<FastifyBaseLogger, 'info' | 'error'>;

const SECRETS = /\b[sr]k_(?:test|live)_\S*|_secret_\w*/g;

/** The error codes that are about the shop's account, and not about the customer's payment. */
const ACCOUNT_CODES: ReadonlySet<string> = new Set([
  'account_invalid',
  'api_key_expired',
  'balance_insufficient',
  'capability_not_active',
  'livemode_mismatch',
  'not_allowed_on_standard_account',
  'payment_method_configuration_failures',
  'payment_method_unactivated',
  'platform_account_required',
  'platform_api_key_expired',
  'secret_key_required',
  'testmode_charges_only',
  'tls_version_unsupported',
]);

/**
 * The error of an account that is paused or not activated, which has no code. A match alerts and holds the order, so
 * the pattern is narrow: a customer's currency or card can cause other messages about the account.
 */
const CANNOT_CHARGE = /^(?:Your|This) account cannot/;

/** An error as Stripe has sent it. The SDK's error is not one, because its message begins with the request's ID. */
type RawError = Pick<Stripe.StripeRawError, 'code' | 'message'>;

export const isAboutAccount = ({ code, message = '' }: RawError): boolean =>
  code === undefined ? CANNOT_CHARGE.test(message) : ACCOUNT_CODES.has(code);

export const isBusy = ({ code }: Stripe.errors.StripeError): boolean =>
  code === 'rate_limit' || code === 'lock_timeout' || code === 'idempotency_key_in_use';

/** @param isCreate whether the call creates a payment. A 404 is then about the payment method or the customer. */
export function translate(error: unknown, log: Log, isCreate = false): Error {
  if (!(error instanceof Stripe.errors.StripeError)) {
    return error instanceof Error ? error : new Error('The call to Stripe failed.');
  }
  const { statusCode: status, rawType, code, decline_code: declineCode, param } = error;
  const text = error.message.replaceAll(SECRETS, '[redacted]');
  const isReplay = error.headers?.['idempotent-replayed'] === 'true';
  if (status === 401 || status === 403) {
    const cause =
      status === 401 ? 'It is wrong, expired or revoked, or does not allow this IP address.' : text;
    const message = `Stripe rejected STRIPE_SECRET_KEY (${status}). ${cause}`;
    log.error(message);
    return new AccountFault(message, { isReplay, isAboutKey: true });
  }
  if (status === undefined) return new Error(`Stripe could not be reached. ${text}`);
  const message = `Stripe responded with ${status}. ${text}`;
  // A lock timeout is a 429 too, but it is about one object.
  if (code === 'rate_limit' || (status === 429 && code !== 'lock_timeout'))
    return new Limited(message);
  // Only a replay proves that Stripe has stored the error. A skipped key that is still free would create a second
  // payment after a restore.
  if (status >= 500 && isCreate && !isReplay) return new Error(message);
  if (status >= 500 || rawType === 'idempotency_error') return new KeySpent(message);
  if (isAboutAccount(error.raw as RawError))
    return new AccountFault(code === undefined ? message : `${message} (${code})`, { isReplay });
  const isMissing = status === 404 && (isCreate || param === 'confirmation_token');
  const isDefinite = status === 400 || status === 402 || isMissing;
  if (!isDefinite || isBusy(error)) return new Error(message);
  log.info({ code, param }, message);
  // An unexpected state means that another call came first.
  const isValid =
    rawType === 'card_error' || !!declineCode || code === 'payment_intent_unexpected_state';
  return isValid ? new Rejected(codeOf(error)) : new InvalidRequest(codeOf(error), message);
}

/** Works like `translate`, for a read of one payment or of its refunds. */
export function translateRead(error: unknown, log: Log, paymentId: string): Error {
  if (error instanceof Stripe.errors.StripeError && error.code === 'resource_missing') {
    const message = `Stripe does not know the payment ${paymentId}. It may belong to a sandbox or to another account.`;
    return new Unreadable('payment_unknown', message);
  }
  const translated = translate(error, log);
  return translated instanceof InvalidRequest
    ? new Unreadable('payment_unreadable', translated.explanation)
    : translated;
}

function codeOf({ code, decline_code: declineCode, param }: Stripe.errors.StripeError): string {
  const field = /^\w+$/.test(param ?? '') ? param : undefined;
  if (code === 'resource_missing' && field !== undefined) return `unknown_${field}`;
  if (code === 'refund_disputed_payment') return 'charge_disputed';
  return declineCode || code || `invalid_${field ?? 'request'}`;
}
