import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type pg from 'pg';
import { createOrderPeriods } from '../../src/orders/store/order-periods.ts';
import { createOrderReader } from '../../src/orders/store/orders.ts';
import { migrate } from '../../src/platform/postgres/migrate.ts';
import { inTransaction } from '../../src/saga/postgres/index.ts';
import { downgrade } from '../support/older-schema.ts';
import { LIMITS } from '../support/orders.ts';
import { pagesRead } from '../support/plans.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { SEED } from '../support/seed.ts';
import { CHANGED_PAGE, COUNT, RESOLVED } from './periods-of-0.6.0.ts';

const HOUR_MS = 3_600_000;

/** The generated times are whole hours, so that many fall on the edge of a period. */
const hour = (n: number): Date => new Date(Date.UTC(2020, 0, 1) + n * HOUR_MS);

const SCHEMA_OF_0_6_0 = '25';

describe('the orders of a period', () => {
  let database: TestDatabase;

  beforeEach(async () => {
    database = await createDatabase('orders');
  });
  afterEach(() => database.drop());

  it('are those that 0.6.0 finds, among rows from before and after the migration', async () => {
    const { pool } = database;
    await downgrade(pool, SCHEMA_OF_0_6_0);
    await addOrders(pool, 1, 200);
    await changeMoney(pool, 1, 200, 'before');
    await migrate('orders', database.url);
    await addOrders(pool, 201, 300);
    await changeMoney(pool, 101, 300, 'after');
    const periods = createOrderPeriods(pool, LIMITS);
    const idsOf = async (sql: string, values: unknown[]) =>
      (await pool.query<[string]>({ text: sql, values, rowMode: 'array' })).rows.flat();
    const found = new Set<string>();

    for (let start = -48; start < 480; start += 6) {
      const [from, to] = [hour(start), hour(start + (start % 60 === 0 ? 100 : 6))];
      const tenant = start % 36 === 0 ? 'shop-1' : undefined;
      const ids = await idsOf(CHANGED_PAGE, [from, to, tenant, [], undefined, 500]);
      const [count] = await idsOf(COUNT, [from, to, tenant, []]);
      const resolved = await idsOf(`${RESOLVED} order by 1`, [from, null]);

      const period = { from, to, tenant };
      assert.deepEqual(await periods.changed(period, undefined, 500), ids);
      assert.deepEqual(await periods.changed(period, ids[0], 2), ids.slice(1, 3));
      assert.equal(await periods.count(period), count);
      assert.deepEqual(
        (await periods.resolvedSince(from)).map(({ id }) => id),
        resolved,
      );
      for (const id of ids) found.add(id);
    }

    assert.ok(found.size > 150, `${found.size} orders had a change`);
  });

  it('include what a role writes that got its grants before the migration', async () => {
    const { pool } = database;
    const role = `shop_${randomUUID().slice(0, 8)}`;
    await downgrade(pool, SCHEMA_OF_0_6_0);
    await pool.query(
      `create role ${role}; grant usage on schema public to ${role}; grant all on all tables in schema public to ${role}`,
    );
    await addOrders(pool, 1, 20);
    await migrate('orders', database.url);

    const times = await inTransaction(pool, async (tx) => {
      await tx.query(`set local role ${role}`);
      await tx.query(`update orders set settled_refunds = '[{"at": "2020-01-02T00:00:00Z"}]'`);
      return (await tx.query('select from order_money_times')).rowCount;
    });

    assert.equal(times, 20);
  });

  it('cost the same in a shop with six times the history', async () => {
    const { pool } = database;
    const period = { from: hour(300), to: hour(306), tenant: undefined };
    const pagesUpTo = async (first: number, last: number): Promise<number[]> => {
      await addOrders(pool, first, last);
      await changeMoney(pool, first, last, 'once');
      await pool.query('analyze');
      return [
        await pagesRead(pool, (db) => createOrderPeriods(db, LIMITS).count(period)),
        await pagesRead(pool, (db) =>
          createOrderPeriods(db, LIMITS).changed(period, undefined, 500),
        ),
        await pagesRead(pool, (db) =>
          createOrderPeriods(db, LIMITS).resolvedSince(hour(last + 100)),
        ),
        await pagesRead(pool, (db) => createOrderReader(db, LIMITS).withUnreadablePayment(7)),
      ];
    };

    const young = await pagesUpTo(1, 1_000);
    const old = await pagesUpTo(1_001, 6_000);

    assert.ok(
      old.every((pages, index) => pages < 2 * young[index]!),
      `${young.join()} pages, and then ${old.join()}`,
    );
  });

  it('do not keep a payment with an absurd time from being stored', async () => {
    const providerRefunds = ['+058000-01-01T00:00:00.000Z', '0000-01-01T00:00:00.000Z'].map(
      (createdAt) => ({ createdAt }),
    );

    const { rowCount } = await database.pool.query(
      `insert into order_payments values ('ORD-1', $1, '{}', false, '[]', 0, '{}')`,
      [{ providerRefunds }],
    );

    assert.equal(rowCount, 1);
  });
});

/** The order `n` is placed in the hour `n`. */
const numbered = (first: number, last: number): string => `(
  select n, 'ORD-' || md5(n::text) as id, timestamptz '${hour(0).toISOString()}' + n * interval '1 hour' as placed
  from generate_series(${first}, ${last}) n) numbered`;

async function addOrders(pool: pg.Pool, first: number, last: number): Promise<void> {
  await pool.query(`
    insert into orders (order_id, tenant, workflow_id, amount_minor, currency, items, payment_method, status, decision, created_at)
    select id, 'shop-' || n % 2, id, 1000, 'JPY', '[]', 'pm_ok', 'confirmed', 'keep', placed from ${numbered(first, last)}`);
}

/**
 * Gives the orders random changes of each kind, up to four days after their placement or, as by a slow clock, a day before.
 * Another round replaces their payments' views.
 */
async function changeMoney(
  pool: pg.Pool,
  first: number,
  last: number,
  round: string,
): Promise<void> {
  const orders = numbered(first, last);
  const draw = (name: string, below: number): string =>
    `abs(hashtext(concat(${SEED}, '${round}', '${name}', n))::bigint) % ${below}`;
  const oneIn = (count: number, name: string): string => `${draw(`has ${name}`, count)} = 0`;
  const time = (name: string): string => `placed + (${draw(name, 120)} - 24) * interval '1 hour'`;
  const iso = (name: string): string =>
    `to_char((${time(name)}) at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"')`;
  const resolves = (name: string): string =>
    `jsonb_build_array(jsonb_build_object('action', 'resolve', 'amount', 1, 'at', ${iso(name)}))`;
  const refund = (
    id: string,
  ): string => `jsonb_build_object('id', '${id}', 'amount', 1, 'createdAt', ${iso(id)},
    'status', case when ${oneIn(3, id)} then 'failed' else 'succeeded' end)`;
  await pool.query(`
    insert into order_refunds (refund_id, order_id, amount_minor, currency, restock, tenant, workflow_id, plan, status,
      created_at, failed_later_at)
    select '${round}' || n, id, 1, 'JPY', false, 'shop-' || n % 2, id, '{refund}',
      case when ${oneIn(4, 'rejection')} then 'cancelled' else 'confirmed' end,
      ${time('refund')}, case when ${oneIn(4, 'failure')} then ${time('failure')} end
    from ${orders} where ${oneIn(3, 'refund')};

    insert into order_payments (order_id, view, seen_at, follows_compensation, settlements, owed_minor, announced, dispute_changed_at)
    select id,
      jsonb_build_object('amountCharged', 1000, 'dispute', null, 'providerRefunds',
        case ${draw('refunds', 3)} when 0 then '[]' when 1 then jsonb_build_array(${refund('re_1')})
          else jsonb_build_array(${refund('re_1')}, ${refund('re_2')}) end),
      jsonb_build_object('charge', ${iso('charge')})
        || case when ${oneIn(3, 're_2')} then jsonb_build_object('re_2:failed', ${iso('seen')}) else '{}' end,
      false, case when ${oneIn(5, 'settlement')} then ${resolves('settlement')} else '[]' end, 0, '{}',
      case when ${oneIn(5, 'dispute')} then array[${time('dispute')}, ${time('verdict')}] end
    from ${orders} where ${oneIn(2, 'payment')}
    on conflict (order_id) do update set view = excluded.view, seen_at = excluded.seen_at || order_payments.seen_at,
      settlements = order_payments.settlements || excluded.settlements,
      dispute_changed_at = order_payments.dispute_changed_at || excluded.dispute_changed_at;

    update orders set settled_refunds = coalesce(settled_refunds, '[]') || ${resolves('settled')}
    from ${orders} where order_id = id and ${oneIn(3, 'settled')};

    insert into operator_actions (saga, tenant, saga_id, step, action, who, why, at, is_signalled)
    select 'any', 'shop-' || n % 2, case when ${oneIn(3, 'refund')} then '${round}' || n else id end,
      (array['payment', 'refund', 'inventory'])[1 + ${draw('step', 3)}],
      case when ${oneIn(3, 'retry')} then 'retry' else 'resolve' end, 'ada', 'by hand', ${time('action')}, true
    from ${orders} where ${oneIn(4, 'action')};

    insert into payment_reads (order_id, due_at, created_at)
    select id, case when ${oneIn(4, 'due')} then now() else 'infinity' end, ${time('read')}
    from ${orders} where ${oneIn(8, 'read')}`);
}
