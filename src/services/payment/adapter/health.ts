/** Faults of the shop's own account or set-up at the provider, and the report at `GET /provider`. */
import { providerUnavailable } from '../problems.ts';
import { alert } from './alerts.ts';
import type { Context } from './context.ts';
import { InvalidRequest } from './provider-errors.ts';
import { AccountFault } from './provider.ts';
import type { Finding } from './provider.ts';

/** The provider's explanation may quote a customer's input. */
const MAX_EXPLANATION_LENGTH = 1_000;

/** Alerts and stores an account fault that has failed a call. @returns the error to respond with. */
export async function reportFault({ pool, logger }: Context, error: unknown): Promise<unknown> {
  const cause = error instanceof Error ? error.cause : undefined;
  if (!(cause instanceof AccountFault)) return error;
  alert(logger, 'account-fault', { problem: cause.message });
  if (!cause.isAboutKey) {
    await pool.query('update provider_status set fault = $1, fault_at = now()', [cause.message]);
  }
  const detail = `The shop's account at the provider needs an operator. ${cause.message}`;
  return providerUnavailable({ detail, cause });
}

/** Logs and stores why a payment was invalid, if it was. It raises no alert, because any customer can send a bad token. */
export async function reportIfInvalid(
  { pool, logger }: Context,
  orderId: string,
  error: unknown,
): Promise<void> {
  if (!(error instanceof InvalidRequest)) return;
  const problem = error.explanation.replaceAll(/\p{Cc}/gu, ' ').slice(0, MAX_EXPLANATION_LENGTH);
  logger.warn(
    { reason: 'invalid-request', orderId, problem },
    'An order was declined because the provider found its payment invalid.',
  );
  await pool.query('update provider_status set invalid_request = $1, invalid_request_at = now()', [
    problem,
  ]);
}

export async function checkProvider({ pool, provider }: Context): Promise<object> {
  const identity = {
    provider: provider.name,
    livemode: provider.isLive,
    ...(provider.events === undefined && { hasEvents: false }),
    ...(provider.dispute === undefined && { hasDisputes: false }),
  };
  try {
    await provider.list(new Date());
    const findings = [
      ...((await provider.diagnose?.()) ?? []),
      ...(await pool.query<Finding>(RECENT_FAULT)).rows,
      ...(await pool.query<object>(RECENT_INVALID_REQUEST)).rows,
    ];
    return { ...identity, ok: true, ...(findings.length > 0 && { findings }) };
  } catch (error) {
    return { ...identity, ok: false, problem: error instanceof Error ? error.message : 'unknown' };
  }
}

/** Whether the time in this column is within a day, and no payment has succeeded since. A time in the future proves nothing. */
const isCurrent = (column: string): string => `
  ${column} between now() - interval '1 day' and clock_timestamp() and not exists (
    select from provider_payments
    where created_at > ${column} - interval '1 hour' and greatest(authorized_at, charged_at) between ${column} and clock_timestamp())`;

/** A refund that succeeds also ends a fault. */
const RECENT_FAULT = `
  select 'account' as feature, fault as problem from provider_status
  where ${isCurrent('fault_at')}
    and not exists (select from provider_refunds where kind <> 'outside' and made_at > fault_at)`;

const RECENT_INVALID_REQUEST = `
  select 'checkout' as feature, invalid_request as problem from provider_status where ${isCurrent('invalid_request_at')}`;
