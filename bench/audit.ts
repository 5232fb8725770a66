/** `npm run bench -- audit [ORDERS…]`: the time and peak memory of the built `order-saga audit` on the demo services, and of its `--movements`. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { devNull } from 'node:os';
import { buildInventoryApp } from '../src/services/inventory/app.ts';
import { buildPaymentApp } from '../src/services/payment/app.ts';
import { startService } from '../test/services/service-harness.ts';
import { insertOrders } from '../test/support/bulk-orders.ts';
import { createDatabase, stopPostgres } from '../test/support/postgres.ts';

const counts = process.argv.length > 2 ? process.argv.slice(2).map(Number) : [10_000, 100_000];
if (!counts.every((count) => Number.isInteger(count) && count > 0)) {
  throw new Error('Each argument must be a number of orders.');
}

const orders = await createDatabase('orders');
const payment = await startService('payment', buildPaymentApp);
const inventory = await startService('inventory', buildInventoryApp);
const pools = { orders: orders.pool, payment: payment.pool, inventory: inventory.pool };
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
    for (const option of ['--movements', '--csv'])
      await measure(`${count} orders, ${option}`, [...period, option, devNull]);
  }
} finally {
  await Promise.all([orders.drop(), payment.stop(), inventory.stop()]);
  await stopPostgres();
}

async function measure(what: string, args: readonly string[]): Promise<void> {
  const env = {
    DATABASE_URL: orders.url,
    PAYMENT_URL: `http://127.0.0.1:${payment.port}`,
    INVENTORY_URL: `http://127.0.0.1:${inventory.port}`,
  };
  const begun = performance.now();
  const child = spawn(process.execPath, ['dist/cli/main.js', 'audit', ...args], {
    env,
    stdio: 'inherit',
  });
  let peakKb = 0;
  const sample = async (): Promise<void> => {
    const status = await readFile(`/proc/${child.pid ?? 0}/status`, 'utf8').catch(() => '');
    peakKb = Number(/VmHWM:\s+(\d+)/.exec(status)?.[1] ?? peakKb);
  };
  const sampling = setInterval(() => void sample(), 200);
  await once(child, 'exit');
  clearInterval(sampling);
  const seconds = ((performance.now() - begun) / 1_000).toFixed(1);
  process.stdout.write(
    `${what}: ${seconds} s, ${Math.round(peakKb / 1_024)} MiB at most, exit code ${String(child.exitCode)}\n`,
  );
}
