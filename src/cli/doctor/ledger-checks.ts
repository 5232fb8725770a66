/** Finds a ledger that is older than the orders, as after a restore that left it out. */
import { detailsOf } from '../../orders/steps.ts';
import { createOrderLists } from '../../orders/store/order-lists.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import { limitsOf } from '../../platform/config/config.ts';
import type { Config, Service } from '../../platform/config/config.ts';
import type { Body } from '../../platform/downstream/response.ts';
import { readLedger } from '../evidence/evidence.ts';
import type { BundledStep } from '../evidence/evidence.ts';
import { KINDS } from '../evidence/ledger-contradictions.ts';
import { fail, ok, warn } from './check.ts';
import type { Check } from './check.ts';
import type { Databases } from './databases.ts';

/** The check reads several orders, because some may have come in since the restore. */
const NEWEST_ORDERS = 10;

/** There is no line without a confirmed order, or for a store that cannot be read, which other checks report. */
export async function ledgerChecks(
  config: Config,
  databases: Databases,
  provider: Promise<Body | undefined>,
): Promise<readonly Check[]> {
  const orders = await newestConfirmed(config, databases).catch(() => []);
  const checks = await Promise.allSettled([
    paidAt(provider, orders).then((paid) => ledgerCheck('payment', config.payment, paid)),
    ledgerCheck('inventory', config.inventory, orders),
  ]);
  return checks.flatMap((one) => (one.status === 'fulfilled' ? one.value : []));
}

function newestConfirmed(config: Config, databases: Databases): Promise<readonly OrderRow[]> {
  return databases.readOrders(async (_reader, pool) => {
    const lists = createOrderLists(pool, limitsOf(config));
    const filter = { tenant: undefined, status: 'confirmed' } as const;
    return (await lists.page(filter, undefined, NEWEST_ORDERS)).orders;
  });
}

/** A provider gives each payment an ID. So an order without one is from before the switch to it, such as a demo order. */
async function paidAt(
  provider: Promise<Body | undefined>,
  orders: readonly OrderRow[],
): Promise<readonly OrderRow[]> {
  const isWithId = ({ steps }: OrderRow): boolean => detailsOf(steps ?? []).paymentId !== undefined;
  if (orders.every(isWithId)) return orders;
  return (await provider) === undefined ? orders : orders.filter(isWithId);
}

/** @throws Error if the service returns no ledger. */
async function ledgerCheck(
  which: BundledStep,
  service: Service,
  orders: readonly OrderRow[],
): Promise<readonly Check[]> {
  if (orders.length === 0) return [];
  const name = `${which} ledger`;
  const kind = KINDS[which].forward;
  const ledgers = await Promise.all(
    orders.map(({ id, tenant }) => readLedger({ ...service, tenant }, id)),
  );
  const unknown = orders.filter((_, index) => !ledgers[index]?.some((one) => one.kind === kind));
  const [newest] = unknown;
  if (newest === undefined) return [{ name, ...ok('has the newest confirmed orders') }];
  const [result, entry, risk] =
    which === 'payment'
      ? [fail, 'charge', 'their refunds would fail']
      : [warn, 'reservation', 'the stock may be wrong'];
  const found = result(
    `has no ${entry} for ${unknown.length} of the ${orders.length} newest confirmed orders, such as ${newest.id}, so ${risk}`,
    `After a restore, restore its database too, from a backup that is no older than the orders. "audit" lists all such orders. If you have changed ${which.toUpperCase()}_URL on purpose, this clears after ${NEWEST_ORDERS} new orders.`,
  );
  return [{ name, ...found }];
}
