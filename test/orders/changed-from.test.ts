import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { withView } from '../../src/domain/account/index.ts';
import type { PaymentView } from '../../src/domain/payment-contract.ts';
import { createOrderLists } from '../../src/orders/store/order-lists.ts';
import type { ListFilter, ListPosition } from '../../src/orders/store/order-lists.ts';
import { createOrderReader } from '../../src/orders/store/orders.ts';
import { migrate } from '../../src/platform/postgres/migrate.ts';
import { downgrade } from '../support/older-schema.ts';
import { LIMITS } from '../support/orders.ts';
import { pagesRead, rowsFetched } from '../support/plans.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { reported } from '../support/reported-refund.ts';
import { insertOrder, insertRefund } from '../webhooks/support.ts';

const OPEN = { status: 'processing', decision: null };
const DISPUTE = { id: 'du_1', status: 'needs_response', amount: 1_000, reason: 'fraudulent' };
const SCHEMA_WITHOUT_CHANGE_TIMES = '31';

const second = (n: number): Date => new Date(Date.UTC(2020, 0, 1) + n * 1_000);
const placed = (createdAt: number, updatedAt = createdAt) => ({
  created_at: second(createdAt),
  updated_at: second(updatedAt),
});

describe('the filter changedFrom', () => {
  let database: TestDatabase;
  let version = 0;

  const order = (columns: object = {}, tenant = 'demo') =>
    insertOrder(database.pool, tenant, { ...placed(0), ...columns });
  const refund = (id: string, columns?: object) => insertRefund(database.pool, 'demo', id, columns);
  const update = (table: string, id: string, set: string) =>
    database.pool.query(`update ${table} set ${set} where order_id = $1`, [id]);

  /** Stores a read of the payment with the columns that every schema has. */
  async function show(id: string, fields: Partial<PaymentView>): Promise<void> {
    const paid = { state: 'charged', amountCharged: 1_000, providerRefunds: [], dispute: null };
    const view = { ...paid, version: (version += 1), ...fields };
    const { seenAt } = withView(null, { view, followsCompensation: false }, await now());
    await database.pool.query(
      `insert into order_payments (order_id, view, seen_at, follows_compensation, settlements, owed_minor, announced)
       values ($1, $2, $3, false, '[]', 0, '{}')
       on conflict (order_id) do update set view = $2, seen_at = $3 || order_payments.seen_at`,
      [id, view, seenAt],
    );
  }

  /** A time after all earlier changes. A `Date` has no microseconds, so this waits for the next millisecond. */
  async function now(): Promise<Date> {
    const sql = 'select clock_timestamp() as now from pg_sleep(0.002)';
    return (await database.pool.query<{ now: Date }>(sql)).rows[0]!.now;
  }

  async function list(changedFrom: Date, filter: Partial<ListFilter> = {}, limit = 100) {
    const lists = createOrderLists(database.pool, LIMITS);
    const ids: string[] = [];
    let after: ListPosition | undefined;
    do {
      const page = await lists.page({ tenant: undefined, ...filter, changedFrom }, after, limit);
      ids.push(...page.orders.map(({ id }) => id));
      after = page.next;
    } while (after !== undefined);
    return ids;
  }

  beforeEach(async () => {
    database = await createDatabase('orders');
  });
  afterEach(() => database.drop());

  type Write = (id: string) => Promise<unknown>;
  const confirm = `status = 'confirmed', decision = 'keep', updated_at = now()`;
  const CHANGES: Record<string, { columns?: object; before?: Write; change: Write }> = {
    'a late confirmation': { columns: OPEN, change: (id) => update('orders', id, confirm) },
    'a cancel request': {
      columns: OPEN,
      change: (id) => update('orders', id, 'cancel_requested_at = now()'),
    },
    'a refund': { change: refund },
    'the end of a refund': { before: refund, change: (id) => update('order_refunds', id, confirm) },
    'a refund at the provider': { change: (id) => show(id, { providerRefunds: [reported(300)] }) },
    'a dispute': { change: (id) => show(id, { dispute: DISPUTE }) },
    'the end of a dispute': {
      before: (id) => show(id, { dispute: DISPUTE }),
      change: (id) => show(id, { dispute: { ...DISPUTE, status: 'lost' } }),
    },
    'a failed refund that is paid outside': {
      change: (id) =>
        update(
          'orders',
          id,
          `settled_refunds = jsonb_build_array(jsonb_build_object('at', now()))`,
        ),
    },
    'a redaction': { change: (id) => database.pool.query('select redact_order($1)', [id]) },
  };

  for (const isOlder of [false, true]) {
    it(`finds each kind of change from ${isOlder ? 'before' : 'after'} its migration`, async () => {
      if (isOlder) await downgrade(database.pool, SCHEMA_WITHOUT_CHANGE_TIMES);
      const cases = [];
      for (const [name, { columns, before, change }] of Object.entries(CHANGES)) {
        const [id, untouched] = [await order(columns), await order(columns)];
        for (const one of [id, untouched]) await before?.(one);
        cases.push({ id, name, change });
      }
      const from = await now();

      for (const { id, change } of cases) await change(id);
      if (isOlder) await migrate('orders', database.url);

      const names = new Map(cases.map(({ id, name }) => [id, name]));
      const found = (await list(from)).map((id) => names.get(id));
      assert.deepEqual(found.sort(), Object.keys(CHANGES).sort());
      assert.deepEqual(await list(await now()), []);
    });
  }

  it('finds a resolve that holds a call, and the end of its hold', async () => {
    const id = await order();

    for (const sql of [
      `insert into held_resolves values ($1, $1, '{}')`,
      'delete from held_resolves where saga_id = $1',
    ]) {
      const from = await now();
      await database.pool.query(sql, [id]);

      assert.deepEqual(await list(from), [id], sql);
    }
  });

  it('leaves updated_at alone, and takes no check or repeated read for a change', async () => {
    const id = await order();
    await refund(id);
    await show(id, { dispute: DISPUTE });
    const from = await now();

    await show(id, { dispute: DISPUTE });
    for (const table of ['orders', 'order_refunds'])
      await update(table, id, `checked_at = now(), step_notes = '{}', updated_at = updated_at`);

    assert.deepEqual(await list(from), []);
    assert.deepEqual(
      (await createOrderReader(database.pool, LIMITS).readOfAnyTenant(id))?.updatedAt,
      second(0),
    );
  });

  it('stores nothing for an order that ends within a minute', async () => {
    const id = await insertOrder(database.pool, 'demo', OPEN);
    await update('orders', id, confirm);

    assert.equal((await database.pool.query('select from order_change_times')).rowCount, 0);
  });

  it('agrees with updated_at at each boundary, with every other filter and page size', async () => {
    const rows = [];
    for (const createdAt of [0, 39, 40, 41, 99, 100, 101]) {
      for (const updatedAt of [createdAt, 99, 100, 101, 200].filter((at) => at >= createdAt)) {
        const n: number = rows.length;
        const [tenant, userId, isOpen] = [`shop-${n % 2}`, `user-${n % 3}`, n % 5 === 0];
        const columns = { ...placed(createdAt, updatedAt), user_id: userId, ...(isOpen && OPEN) };
        rows.push({
          id: await order(columns, tenant),
          tenant,
          userId,
          isOpen,
          createdAt,
          updatedAt,
        });
      }
    }
    const changed = rows
      .filter(({ updatedAt }) => updatedAt >= 100)
      .sort((one, other) => other.createdAt - one.createdAt || (other.id > one.id ? 1 : -1));
    const filters: [Partial<ListFilter>, (row: (typeof changed)[number]) => boolean][] = [
      [{}, () => true],
      [{ tenant: 'shop-1' }, ({ tenant }) => tenant === 'shop-1'],
      [{ status: 'confirmed' }, ({ isOpen }) => !isOpen],
      [{ attention: true }, ({ isOpen }) => isOpen],
      [{ userId: 'user-1' }, ({ userId }) => userId === 'user-1'],
      [{ q: 'user-1' }, ({ userId }) => userId === 'user-1'],
      [{ search: 'ER-2' }, ({ userId }) => userId === 'user-2'],
      [{ createdFrom: second(40) }, ({ createdAt }) => createdAt >= 40],
      [{ createdFrom: second(101) }, ({ createdAt }) => createdAt >= 101],
      [{ createdBefore: second(41) }, ({ createdAt }) => createdAt < 41],
    ];

    for (const [filter, matches] of filters) {
      const expected = changed.filter(matches).map(({ id }) => id);
      for (const limit of [1, 3, 100])
        assert.deepEqual(await list(second(100), filter, limit), expected, JSON.stringify(filter));
    }
  });

  it('reads few pages of a large table', async () => {
    await database.pool.query(`
      alter table orders disable trigger search_on_insert_or_delete;
      insert into orders (order_id, tenant, workflow_id, amount_minor, currency, items, payment_method, status, decision, created_at, updated_at)
      select 'ORD-' || md5(n::text), 'demo', n, 1, 'JPY', '[]', 'pm_ok', 'confirmed', 'keep', at, at + n % 2 * interval '2 minutes'
      from generate_series(1, 20000) as n, lateral (select timestamptz '2020-01-01Z' + n * interval '1 minute' as at) as placed;
      analyze`);
    const filter = {
      tenant: 'demo',
      status: 'confirmed',
      changedFrom: second(19_995 * 60),
    } as const;

    const pages = await pagesRead(database.pool, (pool) =>
      createOrderLists(pool, LIMITS).page(filter, undefined, 100),
    );

    assert.equal((await list(filter.changedFrom, filter)).length, 7);
    assert.ok(pages < 100, `${pages} pages`);
  });

  it('fetches only the orders of its page after a bulk change', async () => {
    await database.pool.query(`
      alter table orders disable trigger search_on_insert_or_delete;
      insert into orders (order_id, tenant, workflow_id, amount_minor, currency, items, payment_method, status, decision, created_at, updated_at)
      select 'ORD-' || md5(n::text), 'demo', n, 1, 'JPY', '[]', 'pm_ok', 'confirmed', 'keep', timestamptz '2019-01-01Z' + n * interval '1 minute', now()
      from generate_series(1, 10000) as n;
      analyze`);
    const filter = { tenant: 'demo', status: 'confirmed', changedFrom: second(0) } as const;

    const rows = await rowsFetched(database.pool, 'orders', (pool) =>
      createOrderLists(pool, LIMITS).page(filter, undefined, 100),
    );

    assert.equal(new Set(await list(filter.changedFrom, filter, 2_000)).size, 10_000);
    assert.ok(rows > 100 && rows < 200, `${rows} rows`);
  });

  it('finds what a role writes that got its grants before the migration', async () => {
    const role = `shop_${randomUUID().slice(0, 8)}`;
    await downgrade(database.pool, SCHEMA_WITHOUT_CHANGE_TIMES);
    await database.pool.query(
      `create role ${role}; grant usage on schema public to ${role}; grant all on all tables in schema public to ${role}`,
    );
    const id = await order(OPEN);
    await migrate('orders', database.url);

    await database.pool.query(`set local role ${role}; update orders set ${confirm}`);

    assert.deepEqual(await list(second(1)), [id]);
  });
});
