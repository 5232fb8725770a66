import type { AttentionCount } from '../../orders/store/orders.ts';
import type { Config } from '../../platform/config/config.ts';
import { check, ok, warn } from './check.ts';
import type { Check, Result } from './check.ts';
import type { Databases } from './databases.ts';

/** This threshold is the same as in the alert PaymentSweepBehind. */
const MAX_FEED_LAG_SECONDS = 900;

/** An unreadable payment may never become readable, so its warning must end by itself. */
const UNREADABLE_DAYS = 7;

const NONE = ok('none needs an operator');

/** Reports the orders and the refunds that need an operator. */
export function attentionChecks(
  config: Config,
  { readOrders }: Databases,
): readonly Promise<Check>[] {
  const counts = readOrders((reader) => reader.countByAttention());
  const checks = Object.entries({ orders: ofOrders, refunds: ofRefunds }).map(([name, resultOf]) =>
    check(name, 'See "schema of orders".', async () => resultOf(await counts)),
  );
  if (!config.payments.capabilities.includes('changes')) return checks;
  const feed = check('payment sweep', 'See "schema of orders".', () =>
    readOrders(async (reader) =>
      ofFeed(
        (await reader.mirrorHealth()).lagSeconds,
        await reader.withUnreadablePayment(UNREADABLE_DAYS),
      ),
    ),
  );
  return [...checks, feed];
}

function ofFeed(lagSeconds: number, unreadable: readonly string[]): Result {
  if (lagSeconds > MAX_FEED_LAG_SECONDS) {
    return warn(
      `${Math.round(lagSeconds / 60)} minutes behind, so orders may miss refunds and disputes`,
      'Check that a worker runs with "changes" in PAYMENT_CAPABILITIES, and see its log for why it cannot read the payment service.',
    );
  }
  const [newest] = unreadable;
  if (newest === undefined) return ok('orders follow the changes at the payment service');
  return warn(
    `orders that miss refunds and disputes, because their payment cannot be read: ${unreadable.length}, such as ${newest}`,
    `An "audit" of the last ${UNREADABLE_DAYS} days lists them with the cause. See docs/alerts.md#an-unreadable-payment.`,
  );
}

function ofOrders(counts: readonly AttentionCount[]): Result {
  if (counts.length === 0) return NONE;
  const found = counts.map(({ attention, orders }) => `${orders} ${attention}`);
  return warn(
    `some need an operator: ${found.join(', ')}`,
    'See which: npx order-saga list --operator',
  );
}

function ofRefunds(counts: readonly AttentionCount[]): Result {
  const stuck = counts.find(({ attention }) => attention === 'refund-stuck')?.sagas;
  const owing = counts.find(({ attention }) => attention === 'refund-owed')?.orders;
  const found = [
    stuck && `${stuck} ${stuck === 1 ? 'needs' : 'need'} an operator`,
    owing && `${owing} ${owing === 1 ? 'order owes' : 'orders owe'} a failed refund`,
  ].filter(Boolean);
  if (found.length === 0) return NONE;
  return warn(found.join(', and '), 'See which, and why: npx order-saga ops list-refunds');
}
