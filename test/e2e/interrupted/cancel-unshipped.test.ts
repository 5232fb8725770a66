import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type pg from 'pg';
import { OrderSaga } from '../../../src/client/index.ts';
import { openRecipes } from '../../support/after-checkout.ts';
import type { Recipes } from '../../support/after-checkout.ts';
import { createDatabase } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';
import { shortTimeoutStack } from '../../support/stack.ts';
import type { RunningStack } from '../../support/stack.ts';
import { until } from '../../support/until.ts';

describe('the manual’s cancelUnshipped, for two mugs at $30', () => {
  let stack: RunningStack;
  let database: TestDatabase;
  let shop: OrderSaga;
  let recipes: Recipes;
  let sku: string;
  let orderId: string;

  const shopWith = (fetch: typeof globalThis.fetch) =>
    new OrderSaga({ url: `http://127.0.0.1:${stack.env['PORT']!}`, token: 'demo-token', fetch });

  before(async () => {
    [stack, database] = await Promise.all([shortTimeoutStack(), createDatabase('inventory')]);
    shop = shopWith(fetch);
    recipes = await openRecipes(database.pool);
    await database.pool.query('update order_pull set changed_from = now()');
  });
  after(() => database.drop());

  async function place(paymentMethod = 'pm_ok'): Promise<void> {
    sku = `MUG-${randomUUID()}`;
    await stack.inventory.json(`/stock/${sku}`, { method: 'PUT', body: '{"onHand":2}' });
    const body = { userId: 'u1', amount: 3_000, currency: 'USD', paymentMethod };
    const options = { idempotencyKey: sku, waitSeconds: 60 };
    ({ orderId } = await shop.orders.place({ ...body, items: mugs(2) }, options));
  }

  const mugs = (quantity: number) => [{ sku, quantity }];
  const cancel = () => recipes.cancelUnshipped(shop, database.pool, orderId);
  const isUnsettled = async () => (await recipes.unsettled()).includes(orderId);
  const atProvider = (what: string, fields: object) =>
    stack.payment.json(`/demo/orders/${orderId}/${what}`, {
      method: 'POST',
      body: JSON.stringify(fields),
    });

  async function dispute(status: string): Promise<void> {
    await atProvider('dispute', { status });
    await until(async () => (await shop.orders.get(orderId)).dispute?.status === status);
  }

  /** The page's job for unfinished work. */
  async function runAgain(): Promise<void> {
    for (const id of await recipes.unsettled())
      await recipes.cancelUnshipped(shop, database.pool, id);
  }

  /** Nothing ships, and the provider has made these refunds. */
  async function assertState(refunds: number[], available: number): Promise<void> {
    await recipes.pullOrders(shop, database.pool);
    assert.equal((await recipes.pick())[orderId], undefined);
    const ledger = await stack.payment.ledger(orderId);
    assert.deepEqual(
      ledger.filter(({ kind }) => kind === 'refund').map(({ amount }) => amount),
      refunds,
    );
    assert.equal((await stack.inventory.json(`/stock/${sku}`))['available'], available);
  }

  async function assertSettled(refunds: number[]): Promise<void> {
    assert.equal(await isUnsettled(), false);
    await assertState(refunds, 2);
  }

  it('stops a parcel that was pulled, and refunds once if it is called three times', async () => {
    await place();
    await recipes.pullOrders(shop, database.pool);

    assert.deepEqual(await Promise.all([cancel(), cancel()]), [true, true]);
    assert.equal((await recipes.pick())[orderId], undefined);
    assert.equal(await cancel(), true);

    await assertSettled([3_000]);
  });

  it('leaves a shipped order alone, however its ID is spelled', async () => {
    await place();
    await recipes.pullOrders(shop, database.pool);
    assert.deepEqual((await recipes.pick())[orderId], mugs(2));

    assert.equal(await recipes.cancelUnshipped(shop, database.pool, orderId.toLowerCase()), false);

    assert.equal(await isUnsettled(), false);
    await assertState([], 0);
  });

  it('stores nothing for an unknown order', async () => {
    orderId = 'ORD-unknown';

    await assert.rejects(cancel(), { type: 'not-found' });

    assert.equal(await isUnsettled(), false);
  });

  for (const [what, amount, returned, refunds] of [
    ['the return of one', 1_000, 1, [1_000, 2_000]],
    ['the return of both for a part of the money', 1_000, 2, [1_000, 2_000]],
    ['a full refund without a return', 3_000, 0, [3_000]],
    ['a full refund with a return', 3_000, 2, [3_000]],
  ] as const) {
    it(`returns the rest after ${what}`, async () => {
      await place();
      const goods = returned > 0 && { restock: true, items: mugs(returned) };
      await shop.orders.refund(orderId, { amount, ...goods }, { idempotencyKey: 'earlier' });

      assert.equal(await cancel(), true);

      await assertSettled([...refunds]);
    });
  }

  it('waits for a stuck return, and refunds all once that is withdrawn', async () => {
    await place();
    await stack.payment.faults([
      { operation: 'refund', fault: 'error-before', status: 400, orderId, times: 1 },
    ]);
    const earlier = { amount: 1_000, restock: true, items: mugs(1) };
    const { refundId } = await shop.orders.refund(orderId, earlier, {
      idempotencyKey: 'earlier',
      waitSeconds: 0,
    });
    await until(async () => (await shop.refunds.get(orderId, refundId)).needsAttention);

    assert.equal(await cancel(), true);
    await assertState([], 0);
    const withdrawal = { token: 'ops-token', body: { why: 'the order is cancelled' } };
    await stack.send(`/orders/${orderId}/refunds/${refundId}/withdraw`, withdrawal);
    await until(async () => (await shop.refunds.get(orderId, refundId)).status === 'failed');
    await runAgain();

    await assertSettled([3_000]);
  });

  it('cancels an open order', async () => {
    await place('pm_requires_action');

    assert.equal(await cancel(), true);
    assert.equal((await shop.orders.wait(orderId)).status, 'cancelled');
    await runAgain();

    await assertSettled([]);
  });

  it('refunds an open order that is confirmed before the cancel arrives', async () => {
    await place('pm_bank_debit');
    const slowShop = shopWith(async (url, init) => {
      if (init?.method === 'POST') {
        await atProvider('payment-result', { status: 'succeeded' });
        await shop.orders.wait(orderId);
      }
      return fetch(url, init);
    });

    assert.equal(await recipes.cancelUnshipped(slowShop, database.pool, orderId), true);
    await assertState([], 0);
    await runAgain();

    await assertSettled([3_000]);
  });

  for (const [end, refunds] of [
    ['won', [3_000]],
    ['lost', []],
  ] as const) {
    it(`restocks during a dispute, and refunds ${end === 'won' ? 'all' : 'nothing'} once that is ${end}`, async () => {
      await place();
      await dispute('needs_response');

      assert.equal(await cancel(), true);
      await runAgain();
      await assertState([], 2);
      await dispute(end);
      await assertState([], 2);
      await runAgain();

      await assertSettled([...refunds]);
    });
  }

  for (const [when, crashingQuery, refunds, available] of [
    ['before', 1, [], 0],
    ['after', 2, [3_000], 2],
  ] as const) {
    it(`refunds once after a crash just ${when} its refund`, async () => {
      await place();
      let queries = 0;
      const query = async (sql: string, values: unknown[]) => {
        queries += 1;
        const result = queries === 1 && (await database.pool.query(sql, values));
        if (queries === crashingQuery) throw new Error('crash');
        return result;
      };

      await assert.rejects(recipes.cancelUnshipped(shop, { query } as pg.Pool, orderId), /crash/);
      await assertState([...refunds], available);
      assert.equal(await isUnsettled(), true);
      await runAgain();

      await assertSettled([3_000]);
    });
  }
});
