import assert from 'node:assert/strict';
import type pg from 'pg';
import { OrderSaga } from '../../src/client/index.ts';
import { command, jsonOf } from '../cli/command.ts';
import { openRecipes } from '../support/after-checkout.ts';
import type { Recipes } from '../support/after-checkout.ts';
import { until } from '../support/until.ts';
import { insertOrder, insertRefund } from '../webhooks/support.ts';
import { startApi } from './stack.ts';
import type { ApiStack } from './stack.ts';

const books = (quantity: number) => [{ sku: 'BOOK', quantity }];

describe('the manual’s recipe for pulling changes', () => {
  let api: ApiStack;
  let url: string;
  let shop: OrderSaga;
  let recipes: Recipes;

  const pull = () => recipes.pullOrders(shop, api.database.pool);
  const idsOf = async (sql: string): Promise<string[]> =>
    (await api.database.pool.query<{ order_id: string }>(`${sql} order by 1`)).rows.map(
      (row) => row.order_id,
    );
  const shipped = () => idsOf('select order_id from shipments');

  before(async () => {
    api = await startApi();
    await api.startWorker();
    url = await api.app.listen({ port: 0, host: '127.0.0.1' });
    shop = new OrderSaga({ url, token: 'token-a' });
    recipes = await openRecipes(api.database.pool);
  });
  after(() => api.stop());

  it('ships an older order whose confirmation commits after a later order’s', async () => {
    const { pool } = api.database;
    const hourAgo = new Date(Date.now() - 3_600_000);
    const waiting = await insertOrder(pool, 'tenant-a', {
      status: 'processing',
      decision: null,
      created_at: hourAgo,
      updated_at: hourAgo,
    });
    const slow = await pool.connect();
    await slow.query('begin');
    await slow.query(
      `update orders set status = 'confirmed', decision = 'keep', updated_at = now() where order_id = $1`,
      [waiting],
    );

    const later = String((await api.post()).json['orderId']);
    await pull();
    const first = await shipped();
    await slow.query('commit');
    slow.release();
    await pull();

    assert.deepEqual(first, [later]);
    assert.deepEqual(await shipped(), [waiting, later].sort());
  });

  it('ships each confirmed order once, while orders are placed and refunded', async () => {
    let isBusy = true;
    const keepPulling = async (): Promise<void> => {
      while (isBusy) await pull();
    };
    const buy = async (n: number): Promise<void> => {
      const body = { userId: 'u1', amount: 1_000, paymentMethod: n % 4 ? 'pm_ok' : 'pm_declined' };
      const { orderId, status } = await shop.orders.place(body, {
        idempotencyKey: `order-${n}`,
        waitSeconds: 60,
      });
      if (status === 'confirmed' && n % 3 === 0)
        await shop.orders.refund(orderId, { amount: 100 }, { idempotencyKey: 'refund' });
    };

    const buying = Promise.all(Array.from({ length: 12 }, (_, n) => buy(n)));
    await Promise.all([keepPulling(), keepPulling(), buying.finally(() => (isBusy = false))]);
    await pull();

    const confirmed = await idsOf(`select order_id from orders where status = 'confirmed'`);
    assert.ok(confirmed.length >= 9);
    assert.deepEqual(await shipped(), confirmed);
  });

  describe('for an order of two books at 1,000', () => {
    const order = () => insertOrder(api.database.pool, 'tenant-a', { items: books(2) });
    const refund = (orderId: string, columns: object) =>
      insertRefund(api.database.pool, 'tenant-a', orderId, columns);
    const dispute = (orderId: string, status: string) =>
      api.database.pool.query(
        `insert into order_payments values ($1, $2, '{}', false, '[]', 0, '{}')
         on conflict (order_id) do update set view = $2`,
        [
          orderId,
          {
            version: 1,
            state: 'charged',
            amountCharged: 1_000,
            providerRefunds: [],
            dispute: { id: 'dp_1', status, amount: 1_000, reason: null },
          },
        ],
      );
    const picked = async (orderId: string) => {
      await pull();
      return (await recipes.pick())[orderId];
    };
    const PAID = { status: 'confirmed', decision: 'keep' };
    const REJECTED = {
      status: 'cancelled',
      decision: 'undo',
      reason: 'refund-failed',
      steps: [{ name: 'refund', state: 'refused' }],
    };

    for (const [what, refunds, quantity] of [
      ['no refund', [], 2],
      ['a discount', [{ ...PAID, amount_minor: 999 }], 2],
      ['the return of one', [{ ...PAID, restock: true, items: books(1) }], 1],
      ['the return of both', [{ ...PAID, restock: true }], 0],
      ['a full refund', [{ ...PAID, amount_minor: 1_000 }], 0],
      ['a refund whose rest is pending', [PAID, { amount_minor: 700 }], 0],
      ['a full refund that is stuck', [{ status: 'needs_attention', amount_minor: 1_000 }], 0],
      ['a full refund that has failed', [{ ...REJECTED, amount_minor: 1_000 }], 0],
      ['a return whose refund has failed', [{ ...REJECTED, restock: true, items: books(1) }], 0],
    ] as const) {
      it(`ships ${quantity} after ${what}, from a row that it has queued before, and from a late event`, async () => {
        const orderId = await order();
        await pull();

        for (const columns of refunds) await refund(orderId, columns);

        const units = quantity === 0 ? undefined : books(quantity);
        assert.deepEqual(await picked(orderId), units);
        assert.deepEqual(await recipes.unitsOnEvent(shop, { data: { orderId } }), units ?? []);
      });
    }

    for (const [open, end, units] of [
      ['needs_response', 'lost', undefined],
      ['under_review', 'won', books(2)],
      ['warning_needs_response', 'warning_closed', books(2)],
    ] as const) {
      it(`holds it back during a dispute, and ships ${units ? 'it' : 'nothing'} once that is ${end}`, async () => {
        const orderId = await order();

        await dispute(orderId, open);
        assert.equal(await picked(orderId), undefined);
        await dispute(orderId, end);

        assert.deepEqual(await picked(orderId), units);
      });
    }

    it('leaves its row alone once it is shipped', async () => {
      const orderId = await order();
      await picked(orderId);

      await refund(orderId, { ...PAID, restock: true, items: books(1) });

      assert.equal(await picked(orderId), undefined);
      const sql = 'select items from shipments where order_id = $1';
      assert.deepEqual((await api.database.pool.query(sql, [orderId])).rows, [{ items: books(2) }]);
    });

    it('has one winner in each of 200 races of a cancel with a pick', async () => {
      const { pool } = api.database;
      const [cancels, wasPicked]: [Promise<boolean>[], boolean[]] = [[], []];
      const orderIds = await Promise.all(Array.from({ length: 200 }, order));

      for (const [n, orderId] of orderIds.entries()) {
        await pool.query(`insert into shipments values ($1, $2)`, [
          orderId,
          JSON.stringify(books(2)),
        ]);
        const atWrite: PromiseWithResolvers<void> = Promise.withResolvers();
        const mayWrite: PromiseWithResolvers<void> = Promise.withResolvers();
        const query = async (sql: string, values: unknown[]) => {
          atWrite.resolve();
          await mayWrite.promise;
          return pool.query(sql, values);
        };
        cancels.push(recipes.cancelUnshipped(shop, { query } as pg.Pool, orderId));
        await atWrite.promise;
        mayWrite.resolve();
        // They take turns to send their statement first.
        if (n % 2 === 0) await mayWrite.promise;
        wasPicked.push(orderId in (await recipes.pick()));
      }

      const wasCancelled = await Promise.all(cancels);
      const read = await Promise.all(orderIds.map((orderId) => shop.orders.get(orderId)));
      assert.deepEqual(
        read.map(({ refundable, returnable }, n) => [wasCancelled[n], refundable, returnable]),
        wasPicked.map((isShipped) => (isShipped ? [false, 1_000, books(2)] : [true, 0, []])),
      );
    });

    for (const [end, isCancelled] of [
      ['commit', false],
      ['rollback', true],
    ] as const) {
      it(`makes a cancel wait for the ${end} of a pick`, async () => {
        const { pool } = api.database;
        const orderId = await order();
        await pull();
        const warehouse = await pool.connect();
        await warehouse.query('begin');
        await recipes.pick(warehouse);

        const cancel = recipes.cancelUnshipped(shop, pool, orderId);
        const waiting = `select from pg_stat_activity where wait_event = 'transactionid' and datname = current_database()`;
        await until(async () => (await pool.query(waiting)).rowCount === 1);
        await warehouse.query(end);
        warehouse.release();

        assert.equal(await cancel, isCancelled);
        assert.equal((await recipes.pick())[orderId], undefined);
        assert.equal((await shop.orders.get(orderId)).refundable, isCancelled ? 0 : 1_000);
      });
    }

    it('skips a run while an earlier one is still reading', async () => {
      const orderId = await order();
      const hasRead: PromiseWithResolvers<void> = Promise.withResolvers();
      const mayGoOn: PromiseWithResolvers<void> = Promise.withResolvers();
      const slowShop = new OrderSaga({
        url,
        token: 'token-a',
        fetch: async (...request) => {
          const response = await fetch(...request);
          hasRead.resolve();
          await mayGoOn.promise;
          return response;
        },
      });
      const slow = recipes.pullOrders(slowShop, api.database.pool);
      await hasRead.promise;

      await refund(orderId, { ...PAID, amount_minor: 1_000 });
      await pull();
      const isQueued = (await shipped()).includes(orderId);
      mayGoOn.resolve();
      await slow;

      assert.equal(isQueued, false);
      assert.equal(await picked(orderId), undefined);
    });

    it('keeps its position and frees its lock if a run fails', async () => {
      const { pool } = api.database;
      const position = async () => (await pool.query<object>('table order_pull')).rows;
      const before = await position();

      await assert.rejects(recipes.pullOrders(new OrderSaga({ url, token: 'wrong' }), pool), {
        type: 'unauthorized',
      });

      assert.deepEqual(await position(), before);
      const locks = `select from pg_locks join pg_database d on d.oid = database
        where locktype = 'advisory' and datname = current_database()`;
      assert.equal((await pool.query(locks)).rowCount, 0);
    });
  });

  it('lists an old order again after its refund, for its own tenant only', async () => {
    const old = { created_at: '2020-01-01Z', updated_at: '2020-01-01Z', reference: 'OLD' };
    const orderId = await insertOrder(api.database.pool, 'tenant-a', old);
    const filters = { changedFrom: '2021-01-01', reference: 'OLD' };
    const before = await shop.orders.page(filters);

    await shop.orders.refund(orderId, { amount: 100 }, { idempotencyKey: 'refund' });

    const { orders } = await shop.orders.page(filters);
    assert.deepEqual(before.orders, []);
    assert.deepEqual(
      orders.map((one) => [one.orderId, one.updatedAt]),
      [[orderId, '2020-01-01T00:00:00.000Z']],
    );
    assert.deepEqual(
      (await api.get('/orders?changedFrom=2021-01-01', 'token-b')).json['orders'],
      [],
    );
  });

  it('is the CLI’s --changed-from', async () => {
    const env = { ORDER_SAGA_URL: url, ORDER_SAGA_TOKEN: 'token-a' };
    const list = async (time: string) =>
      jsonOf(await command(env, ['list', '--json', '--limit', '1', '--changed-from', time]))[
        'orders'
      ] as unknown[];
    await api.post();

    assert.equal((await list('2020-01-01')).length, 1);
    assert.equal((await list('2200-01-01')).length, 0);
  });

  it('takes an empty time as absent, and names the parameter of a wrong one', async () => {
    assert.equal((await api.get('/orders?changedFrom=')).status, 200);
    for (const time of ['yesterday', '2026-02-30', '2026-01-31T09:30:00']) {
      const { status, json } = await api.get(`/orders?changedFrom=${time}`);

      assert.equal(status, 400);
      assert.match(String(json['detail']), /changedFrom/);
    }
  });
});
