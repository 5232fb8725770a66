/** Faults of the shop's own account at the provider, and the report at `GET /provider`. */
import { providerUnavailable } from '../problems.js';
import { alert } from './alerts.js';
import type { Context } from './context.js';
import { AccountFault } from './provider.js';
import type { Finding } from './provider.js';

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

export async function checkProvider({ pool, provider }: Context): Promise<object> {
  const identity = { provider: provider.name, livemode: provider.isLive };
  try {
    await provider.list(new Date());
    const findings = [
      ...((await provider.diagnose?.()) ?? []),
      ...(await pool.query<Finding>(RECENT_FAULT)).rows,
    ];
    return { ...identity, ok: true, ...(findings.length > 0 && { findings }) };
  } catch (error) {
    return { ...identity, ok: false, problem: error instanceof Error ? error.message : 'unknown' };
  }
}

/** A fault counts for a day, or until a payment or a refund succeeds. */
const RECENT_FAULT = `
  select 'account' as feature, fault as problem from provider_status
  where fault_at > now() - interval '1 day'
    and not exists (
      select from provider_payments
      where created_at > fault_at - interval '1 hour' and greatest(authorized_at, charged_at) > fault_at)
    and not exists (select from provider_refunds where kind <> 'outside' and made_at > fault_at)`;
