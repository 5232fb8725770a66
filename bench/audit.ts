/** `npm run bench -- audit [ORDERS…]`: the time and peak memory of the built `order-saga audit` on the demo services. */
import { devNull } from 'node:os';
import { buildInventoryApp } from '../src/services/inventory/app.ts';
import { buildPaymentApp } from '../src/services/payment/app.ts';
import { startService } from '../test/services/service-harness.ts';
import { insertOrders } from '../test/support/bulk-orders.ts';
import { createDatabase, stopPostgres } from '../test/support/postgres.ts';
import { measureAudit, orderCounts } from './audit-command.ts';

const counts = orderCounts([10_000, 100_000]);

const orders = await createDatabase('orders');
const payment = await startService('payment', buildPaymentApp);
const inventory = await startService('inventory', buildInventoryApp);
const pools = { orders: orders.pool, payment: payment.pool, inventory: inventory.pool };
const env = {
  DATABASE_URL: orders.url,
  PAYMENT_URL: `http://127.0.0.1:${payment.port}`,
  INVENTORY_URL: `http://127.0.0.1:${inventory.port}`,
};
try {
  for (const [index, count] of counts.entries()) {
    const year = 2001 + index;
    await insertOrders(pools, {
      count,
      from: `${year}-01-01T00:00:00Z`,
      gapMs: 20_000,
      soldOutEvery: 10,
    });
    for (const pool of Object.values(pools)) await pool.query('analyze');
    const period = ['--from', `${year}-01-01`, '--to', `${year}-12-31`];
    await measureAudit(`${count} orders`, env, [...period, '--csv', devNull]);
  }
} finally {
  await Promise.all([orders.drop(), payment.stop(), inventory.stop()]);
  await stopPostgres();
}
