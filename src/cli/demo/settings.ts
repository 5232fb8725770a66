import type { Environment } from '../../platform/config/config.ts';
import { isSet } from '../deployment.ts';

/** The scenarios need a separate worker process to kill, and short timeouts. The environment overrides these. */
const DEFAULTS = {
  SPLIT_ROLES: 'on',
  STEP_TIMEOUT_MS: '3000',
  RECONCILE_INTERVAL_SECONDS: '5',
};

/** The demo calls its own API, relies on the order defaults, and counts charges instead of authorizations. */
const NEVER_USED = /^(?:ORDER_SAGA_|STRIPE_|ORDER_DEFAULTS$|PAYMENT_(?:PROVIDER|CAPTURE)$)/;

/**
 * The variables that point to a shop's servers. The demo's worker would run its orders against the demo payment
 * service.
 */
const SHOP_SERVERS =
  /^(?:PAYMENT_|INVENTORY_|TEMPORAL_(?!CLI_PATH$)|(?:DATABASE_URL|DATA_DIR|HOST|PORT|WORKER_PORT|POSTGRES_PORT|FAULTS)$)/;

/** Whether the environment's payments may be real. A PAYMENT_URL may lead to Stripe too. */
export const mayMoveMoney = (env: Environment): boolean =>
  env['PAYMENT_PROVIDER']?.trim().toLowerCase() === 'stripe' || isSet(env, 'PAYMENT_URL');

/** The user's environment, without anything that could charge for real or break the scenarios. */
export function demoSettings(given: Environment): Record<string, string | undefined> {
  const ignored = mayMoveMoney(given) ? [NEVER_USED, SHOP_SERVERS] : [NEVER_USED];
  const kept = Object.entries(given).filter(([name]) => !ignored.some((one) => one.test(name)));
  return { ...DEFAULTS, ...Object.fromEntries(kept) };
}
