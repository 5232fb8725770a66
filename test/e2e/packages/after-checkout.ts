import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { parse } from 'csv-parse/sync';
import type * as Client from '../../../src/client/index.ts';
import { openRecipes } from '../../support/after-checkout.ts';
import type { Recipes } from '../../support/after-checkout.ts';
import { serveOnLoopback } from '../../support/local-server.ts';
import { createProject, packCurrent, runIn } from '../../support/packages.ts';
import type { Project } from '../../support/packages.ts';
import { createDatabase } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';
import { until } from '../../support/until.ts';

const mugs = (quantity: number) => [{ sku: 'MUG', quantity }];

/** Follows the installed docs/after-checkout.md with the packed client. The app must be running. */
export function itRunsTheJobsAfterCheckout(app: () => { folder: string; url: string }): void {
  let project: Project | undefined;
  let database: TestDatabase | undefined;
  let receiver: { readonly url: string; readonly close: () => unknown } | undefined;

  after(async () => {
    await receiver?.close();
    await Promise.all([database?.drop(), project?.remove()]);
  });

  it('ships, cancels, sends emails, writes invoices and closes the month as its manual says', async () => {
    const { folder, url } = app();
    [project, database] = await Promise.all([createProject(), createDatabase('inventory')]);
    const { pool } = database;
    const { OrderSaga, verifyWebhook } = await installClient(project);
    const shop = new OrderSaga({ url, token: 'demo-token' });
    const recipes = await openRecipes(pool, join(folder, 'node_modules/order-saga'));
    let secret = '';
    receiver = await serveOnLoopback(({ headers }, body, response) => {
      void verifyWebhook(body, headers, secret)
        .then(async (event) => {
          await recipes.writeInvoice(event, shop, pool);
          await recipes.queueEmail(event, pool);
        })
        .then(() => response.end());
    });
    const body = { url: receiver.url };
    ({ secret } = await shop.request<{ secret: string }>('/webhook-endpoints', {
      method: 'POST',
      body,
    }));
    await runIn(folder, 'npx', '--no', 'order-saga', 'stock', 'set', 'MUG', '4');
    const place = async (userId: string, items: { sku: string; quantity: number }[]) => {
      const order = { userId, amount: 2_000, currency: 'EUR', items };
      return (await shop.orders.place(order, { idempotencyKey: userId, waitSeconds: 60 })).orderId;
    };
    const options = { idempotencyKey: 'return', waitSeconds: 60 };

    const [halved, refunded] = [await place('ann', mugs(2)), await place('bob', mugs(2))];
    await place('cy', mugs(1));
    await recipes.pullOrders(shop, pool);
    await shop.orders.refund(halved, { amount: 1_000, restock: true, items: mugs(1) }, options);
    await recipes.pullOrders(shop, pool);
    assert.equal(await recipes.cancelUnshipped(shop, pool, refunded), true);

    const picked = await recipes.pick();
    assert.deepEqual([picked[halved], picked[refunded]], [mugs(1), undefined]);
    assert.equal(await recipes.cancelUnshipped(shop, pool, halved), false);
    const emails = async () =>
      (await pool.query<{ line: string }>(EMAILS)).rows.map(({ line }) => line);
    await until(async () => (await emails()).length >= 5);
    assert.deepEqual(await emails(), [
      'ann: Thank you for your order.',
      'ann: We have sent your refund.',
      'bob: Thank you for your order.',
      'bob: We have sent your refund.',
      'cy: We could not complete your order. Any payment is on its way back.',
    ]);
    const movements = await euroMovements(recipes, folder);
    assert.deepEqual(
      movements.map(({ amount }) => Number(amount)),
      [-2_000, -2_000, -1_000, 2_000, 2_000, 2_000],
    );
    assert.deepEqual(
      (await pool.query(CREDITS)).rows,
      movements.flatMap(({ refund_id, amount }) => (refund_id ? { refund_id, amount } : [])),
    );
  });
}

const EMAILS = `select user_id || ': ' || message as line from emails order by user_id, message`;

const CREDITS = `select refund_id, -credit_notes.amount as amount from credit_notes join invoices using (order_id) order by 2`;

async function installClient({ folder, install }: Project): Promise<typeof Client> {
  await install(await packCurrent('client', folder));
  const entry = join(folder, 'node_modules/@order-saga/client/dist/module/index.js');
  return (await import(pathToFileURL(entry).href)) as typeof Client;
}

/** Runs the page's command for a period that reaches from its January into the future. */
async function euroMovements(
  { closeTheMonth }: Recipes,
  folder: string,
): Promise<Record<string, string>[]> {
  await runIn(folder, 'sh', '-ec', closeTheMonth.replace('2026-01-31', '2100-01-31'));
  const rows = parse<Record<string, string>>(await readFile(join(folder, 'january.csv')), {
    bom: true,
    columns: true,
  });
  return rows
    .filter(({ currency }) => currency === 'EUR')
    .sort((one, other) => Number(one['amount']) - Number(other['amount']));
}
