import assert from 'node:assert/strict';
import type pg from 'pg';
import type { Order } from '../../src/domain/order.ts';
import type { SagaStatus } from '../../src/saga/common/index.ts';
import type { SagaStore } from '../../src/saga/postgres/index.ts';
import { createOrderLists } from '../../src/orders/store/order-lists.ts';
import { createOrderReader } from '../../src/orders/store/orders.ts';
import { anInput, anOrder, LIMITS, orderStore } from '../support/orders.ts';
import { pagesRead, plansOf } from '../support/plans.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';

const [OLD, NEW, NEWEST] = [1, 2, 3].map((day) => new Date(Date.UTC(2026, 0, day, 12, 0, 0, 123)));

describe('the store of open orders', () => {
  let database: TestDatabase;
  let openOrders: SagaStore<Order>;

  before(async () => {
    database = await createDatabase('orders');
    openOrders = orderStore(database.pool);
  });
  after(() => database.drop());

  describe('the comparison checkpoint', () => {
    it('advances only from the value that the round read, so not after a restore', async () => {
      assert.ok(OLD && NEW && NEWEST);
      assert.equal(await openOrders.comparedUntil('orders'), undefined);
      await openOrders.setComparedUntil('orders', OLD, undefined);
      await openOrders.setComparedUntil('orders', NEW, OLD);
      assert.deepEqual(await openOrders.comparedUntil('orders'), NEW);

      await openOrders.setComparedUntil('orders', NEWEST, OLD);
      await openOrders.setComparedUntil('orders', NEWEST, undefined);
      await openOrders.setComparedUntil('others', NEWEST, OLD);

      assert.deepEqual(await openOrders.comparedUntil('orders'), NEW);
      assert.equal(await openOrders.comparedUntil('others'), undefined);
    });
  });

  describe('open orders that nothing has touched', () => {
    it('are taken least recently checked first, and stuck ones last and once a minute', async () => {
      const [stuck, newer, older] = [anOrder(), anOrder(), anOrder()];
      for (const [order, hours] of [
        [stuck, 3],
        [newer, 1],
        [older, 2],
      ] as const) {
        await openOrders.restore(anInput(order), anInput(order).record);
        await database.pool.query(
          'update orders set updated_at = now() - make_interval(hours => $2) where order_id = $1',
          [order.orderId, hours],
        );
      }
      await database.pool.query(
        `update orders set status = 'needs_attention', decision = 'undo', reason = 'out-of-stock'
       where order_id = $1`,
        [stuck.orderId],
      );
      const take = async (limit: number) =>
        (await openOrders.takeUntouched(20, limit)).map(({ id }) => id);
      const passed = (seconds: number) =>
        database.pool.query(
          'update orders set checked_at = checked_at - make_interval(secs => $1)',
          [seconds],
        );

      const inTurn = [await take(1), await take(1), await take(1), await take(1)];
      await passed(30);
      const soon = await take(9);
      await passed(31);
      const later = await take(9);

      assert.deepEqual(inTurn, [[older.orderId], [newer.orderId], [stuck.orderId], []]);
      assert.deepEqual(new Set(soon), new Set([older.orderId, newer.orderId]));
      assert.ok(later.includes(stuck.orderId));
    });

    for (const [processing, stuck] of [
      [30, 3],
      [3, 30],
      [33, 0],
      [0, 33],
    ] as const) {
      it(`are all taken within five rounds of ten: ${processing} processing and ${stuck} stuck`, async () => {
        await database.pool.query('delete from orders');
        await addUntouched('processing', processing);
        await addUntouched('needs_attention', stuck);
        const taken = new Set<string>();

        for (let round = 0; round < 5; round += 1) {
          for (const { id } of await openOrders.takeUntouched(20, 10)) taken.add(id);
          await database.pool.query(`update orders set checked_at = checked_at - interval '61 s'`);
        }

        assert.equal(taken.size, 33);
      });
    }

    it('are taken and counted without reading the whole table', async () => {
      await database.pool.query('delete from orders');
      await addUntouched('processing', 4_500);
      await addUntouched('needs_attention', 500);
      await database.pool.query('vacuum analyze orders');

      // Count first, because taking changes the rows. The table has 1,250 pages.
      const toCount = await pagesRead(database.pool, (pool) =>
        createOrderReader(pool, LIMITS).countByStatus(),
      );
      const toTake = await pagesRead(database.pool, (pool) =>
        orderStore(pool).takeUntouched(20, 10),
      );

      assert.ok(toCount < 200, `${toCount} pages`);
      assert.ok(toTake < 600, `${toTake} pages, most of them to mark ten orders in each index`);
    });
  });

  describe('after an ANALYZE that has seen no open order', () => {
    const SCANS: Readonly<Record<string, (pool: pg.Pool) => Promise<unknown>>> = {
      'the count by status': (pool) => createOrderReader(pool, LIMITS).countByStatus(),
      'the count by attention': (pool) => createOrderReader(pool, LIMITS).countByAttention(),
      'the planned steps': (pool) => createOrderReader(pool, LIMITS).plannedSteps(),
      'a list': (pool) => createOrderLists(pool, LIMITS).page({ tenant: 'demo' }, undefined, 1),
      'the reconciler': (pool) => orderStore(pool).takeUntouched(20, 1),
      'the wait checks': (pool) => orderStore(pool).takeWaiting(45, 1),
    };

    /** A third and two thirds both round up. If their sum is above 1, Postgres estimates `not in` by their product. */
    async function costsWith(count: number): Promise<Readonly<Record<string, number>>> {
      await database.pool.query(`
        truncate orders;
        insert into orders (order_id, tenant, workflow_id, amount_minor, currency, items, payment_method, status,
          decision, reason, updated_at)
        select 'ORD-' || md5(n::text), 'demo', n, 1, 'JPY', to_jsonb(repeat('-', 1700)), 'pm_ok',
          case n % 3 when 0 then 'cancelled' else 'confirmed' end, case n % 3 when 0 then 'undo' else 'keep' end,
          case n % 3 when 0 then 'out-of-stock' end, now() - n * interval '1 hour'
        from generate_series(1, ${count}) n;
        analyze orders`);
      const costs: Record<string, number> = {};
      for (const [name, scan] of Object.entries(SCANS))
        costs[name] = (await plansOf(database.pool, scan))[0]!['Total Cost'];
      return costs;
    }

    it('plans no higher cost for six times the finished orders, which would switch JIT on', async () => {
      await database.pool.query('alter table orders disable trigger user');
      const young = await costsWith(1_500);
      const old = await costsWith(9_000);
      await database.pool.query('alter table orders enable trigger user');

      assert.deepEqual(
        Object.keys(SCANS).filter((name) => old[name]! > 1.2 * young[name]!),
        [],
        JSON.stringify({ young, old }),
      );
    });
  });

  /** Inserts orders that are hours old. Four fit in a page. */
  async function addUntouched(status: SagaStatus, count: number): Promise<void> {
    await database.pool.query(
      `insert into orders (order_id, tenant, workflow_id, amount_minor, currency, items, payment_method, status,
         decision, reason, updated_at)
       select 'ORD-' || md5($1 || n), 'demo', $1 || n, 1, 'JPY', to_jsonb(repeat('-', 1700)), 'pm_ok', $1,
         case $1 when 'needs_attention' then 'undo' end, case $1 when 'needs_attention' then 'out-of-stock' end,
         now() - n * interval '1 hour'
       from generate_series(1, $2::integer) n`,
      [status, count],
    );
  }
});
