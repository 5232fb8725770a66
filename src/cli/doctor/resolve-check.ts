/** Finds the refunds that an operator still owes, by the rule of `audit`. */
import type pg from 'pg';
import { unpaidResolvesOf } from '../../domain/account/index.ts';
import type { Resolved } from '../../domain/account/index.ts';
import { createOrderPeriods } from '../../orders/store/order-periods.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import { limitsOf } from '../../platform/config/config.ts';
import type { Config } from '../../platform/config/config.ts';
import { amountsOfLedger, readLedger } from '../evidence/evidence.ts';
import { check, ok, warn } from './check.ts';
import type { Check } from './check.ts';
import type { Databases } from './databases.ts';
import { isTimeout } from './timeouts.ts';

/** An operator may have paid in a way that the provider never shows, so the warning must end by itself. */
const DAYS = 30;

/** The warning names as many orders as fit on a screen. */
const MAX_NAMED = 20;

export function unpaidResolveCheck(config: Config, databases: Databases): Promise<Check> {
  return check('resolves', 'See "schema of orders".', async () => {
    const ids = await databases.readOrders((_reader, pool) => owingOrders(config, pool));
    if (ids.length === 0) return ok(`none of the last ${DAYS} days lacks its refund`);
    const more =
      ids.length > MAX_NAMED ? `, and ${ids.length - MAX_NAMED} more that "audit" lists` : '';
    return warn(
      `resolved through the provider, which shows no refund: ${ids.slice(0, MAX_NAMED).join(', ')}${more}`,
      'Ask the operator whether they have paid. See who, and what is owed: npx order-saga status <order> --operator',
    );
  });
}

async function owingOrders(config: Config, pool: pg.Pool): Promise<readonly string[]> {
  const since = new Date(Date.now() - DAYS * 86_400_000);
  const isRecent = ({ resolve }: Resolved): boolean => new Date(resolve?.at ?? 0) >= since;
  const resolved = await createOrderPeriods(pool, limitsOf(config)).resolvedSince(since);
  const owing = resolved.filter(({ unpaidResolves }) => unpaidResolves.some(isRecent));
  const isPaid = await Promise.all(owing.map((order) => isPaidByLedger(config, order)));
  return owing.filter((_, index) => !isPaid[index]).map(({ id }) => id);
}

/** Without the capability `changes`, an order has no view, and only the service's ledger can show the refund. */
async function isPaidByLedger({ payment }: Config, order: OrderRow): Promise<boolean> {
  if (order.payment !== null) return false;
  const { id, tenant } = order;
  const ledger = await readLedger({ ...payment, tenant }, id).catch((error: unknown) => {
    if (isTimeout(error)) throw error;
    return undefined;
  });
  if (ledger === undefined) return false;
  const atProvider = amountsOfLedger({ ledger, calls: undefined });
  return unpaidResolvesOf(order.allocation, atProvider).length === 0;
}
