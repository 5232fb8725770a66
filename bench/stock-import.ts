/** `npm run bench -- stock-import [ROWS]`: the time of `order-saga stock import`, and of the orders that run beside it. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { runProcess } from '../test/support/process.ts';
import { startStack } from '../test/support/stack.ts';

const SHOPPERS = 8;
const rows = Number(process.argv[2] ?? 100_000);
const skuOf = (index: number): string => `SKU-${index}`;
const anySku = (): string => skuOf(Math.floor(Math.random() * rows));

const stack = await startStack({});
try {
  await measure('new SKUs', 1_000, () => ['DEFAULT']);
  await measure('changed SKUs', 2_000, () => [...new Set([skuOf(0), anySku(), anySku()])]);
} finally {
  await stack.stop();
}

async function measure(what: string, units: number, basket: () => string[]): Promise<void> {
  const { DATA_DIR = '' } = stack.env;
  const file = join(DATA_DIR, 'stock.csv');
  const lines = Array.from({ length: rows }, (_, index) => `${skuOf(index)},${units}\n`);
  await writeFile(file, `sku,available\n${lines.join('')}`);
  const orders: { status: number; ms: number }[] = [];
  const ended = new AbortController();
  const order = async (): Promise<(typeof orders)[number]> => {
    const begun = performance.now();
    const items = basket().map((sku) => ({ sku, quantity: 1 }));
    const { status } = await stack.post({ userId: 'ada', amount: 100, items });
    return { status, ms: performance.now() - begun };
  };
  await order();
  const shoppers = Array.from({ length: SHOPPERS }, async () => {
    while (!ended.signal.aborted) orders.push(await order());
  });
  const begun = performance.now();
  const args = ['dist/cli/main.js', 'stock', 'import', file];
  const { output } = await runProcess(process.execPath, args, { env: { DATA_DIR } });
  const seconds = ((performance.now() - begun) / 1_000).toFixed(1);
  ended.abort();
  await Promise.all(shoppers);
  const confirmed = orders.filter(({ status }) => status === 201).length;
  const slowest = Math.round(Math.max(...orders.map(({ ms }) => ms)));
  process.stdout.write(
    `${rows} ${what}: ${seconds} s; ${confirmed} of ${orders.length} orders confirmed, the slowest in ${slowest} ms. ${output}`,
  );
}
