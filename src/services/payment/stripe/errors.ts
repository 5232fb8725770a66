/** Classifies the SDK's errors (https://docs.stripe.com/error-low-level). The originals hold secrets, so none is rethrown. */
import type { FastifyBaseLogger } from 'fastify';
import Stripe from 'stripe';
import { KeySpent, Rejected } from '../adapter/provider.js';

export type Log = Pick<FastifyBaseLogger, 'info' | 'error'>;

const SECRETS = /\b[sr]k_(?:test|live)_\S*|_secret_\w*/g;

/** @param isNotFoundDefinite for a create, where a 404 is about the payment method or the customer. */
export function translate(error: unknown, log: Log, isNotFoundDefinite = false): Error {
  if (!(error instanceof Stripe.errors.StripeError)) {
    return error instanceof Error ? error : new Error('The call to Stripe failed.');
  }
  const { statusCode: status, rawType, code, decline_code: declineCode, param } = error;
  const text = error.message.replaceAll(SECRETS, '[redacted]');
  if (status === 401 || status === 403) {
    const cause = status === 401 ? 'It is wrong, expired or revoked.' : text;
    const message = `Stripe rejected STRIPE_SECRET_KEY (${status}). ${cause}`;
    log.error(message);
    return new Error(message);
  }
  if (status === undefined) return new Error(`Stripe could not be reached. ${text}`);
  const message = `Stripe responded with ${status}. ${text}`;
  if (status >= 500 || rawType === 'idempotency_error') return new KeySpent(message);
  const isDefinite = status === 400 || status === 402 || (status === 404 && isNotFoundDefinite);
  const isBusy =
    code === 'rate_limit' || code === 'lock_timeout' || code === 'idempotency_key_in_use';
  if (!isDefinite || isBusy) return new Error(message);
  log.info({ code, param }, message);
  const field = /^\w+$/.test(param ?? '') ? param : undefined;
  if (code === 'resource_missing' && field !== undefined) return new Rejected(`unknown_${field}`);
  return new Rejected(declineCode || code || `invalid_${field ?? 'request'}`);
}
