import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import pg from 'pg';
import { createOrderLists } from '../../src/orders/store/order-lists.ts';
import type { ListFilter, ListPosition } from '../../src/orders/store/order-lists.ts';
import { migrate } from '../../src/platform/postgres/migrate.ts';
import { migratorOf } from '../../src/saga/internal/index.ts';
import { LIMITS } from '../support/orders.ts';
import { createDatabase, openPool } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { until } from '../support/until.ts';
import { insertOrder } from '../webhooks/support.ts';

const MIGRATIONS = {
  folder: new URL('../../migrations/orders', import.meta.url),
  table: 'schema_versions',
};

const paid = (paymentId: string) => ({ steps: [{ name: 'payment', details: { paymentId } }] });

/** An order's columns, texts that find it, and texts that do not. */
const CASES: readonly (readonly [object, readonly string[], readonly string[]])[] = [
  [{ reference: '1001' }, ['#1001', ' # 1001\t', '100', '\u00a01001\u3000'], ['10', '10011', '#']],
  [{ reference: ' #7 ' }, ['7', '#7', '＃7'], ['77', '＃＃＃', '＃10']],
  [{ reference: 'WEB-20417' }, ['20417', 'web-2', '#Web-20417'], ['WEB-20418']],
  [{ user_id: 'Jo.Doe@example.com' }, ['jo.doe@example.com', 'DOE@'], ['jo_doe', 'jo%doe']],
  [{ reference: 'abcd-bcde' }, ['d-b'], ['abcde']],
  [{ reference: 'left', user_id: 'right' }, ['left', 'right'], ['ftri', 'ft ri']],
  [{ reference: "50%_off\\it's" }, ['0%_', 'f\\i', "it's"], ['%', '5_%', '\\\\it']],
  [{ user_id: 'ÉMILE Müller' }, ['émile', 'MÜLLER'], ['emile']],
  [{ user_id: 'Иван Straße ΟΔΌΣ' }, ['иВАН', 'STRASSE', 'οδός'], ['ив']],
  [{ user_id: 'İPEK TITLE ılık' }, ['ipek', 'title', 'ILIK'], []],
  [{ user_id: '山田太郎' }, ['田太郎'], ['山本太']],
  [{ metadata: { cart: '#Blue Cart', n: 'x' } }, ['blue cart', 'X'], ['blue', 'cart']],
  [{ user_id: "pat.o'neil@example.com" }, ['o’neil', 'O‘Neil', 'oʼneil'], ['oneil']],
  [{ user_id: 'D’Arcy' }, ["d'arcy", 'd’arcy', 'd´arcy'], []],
  [
    { reference: 'INV-553' },
    ['\u200eINV-553', '\u202a#INV-553\u202c', 'INV\u2011553', 'IN\u00adV–553\u200b'],
    ['\u200e'],
  ],
  [{ reference: 'x–y\u200cz' }, ['x–y\u200cz'], []],
  [
    { order_id: `ORD-${'0'.repeat(24)}fedcba98` },
    ['ORD-…fedcba98', '\u200eord-...FEDCBA98'],
    ['ORD-…'],
  ],
  [paid('pi_3AbC'), ['pi_3AbC', 'PI_3ABC'], ['pi_3A']],
  [
    { order_id: 'ORD-0123456789abcdef0123456789abcdef' },
    ['89ABCDEF', '…89abcdef', '789abcdef', '#ord-0123456789abcdef0123456789abcdef'],
    ['9abcdef', '089abcdef', '01234567'],
  ],
];

const DATABASES = {
  'the locale C': "encoding 'UTF8' locale 'C'",
  'no encoding': "encoding 'SQL_ASCII' locale 'C'",
  'a Turkish locale': "encoding 'UTF8' locale 'C' locale_provider icu icu_locale 'tr'",
};

/** More than a search of one order per page tries before it uses the index, and more than one batch of the backlog. */
const NEWER_ORDERS = `
  insert into orders (order_id, tenant, workflow_id, user_id, reference, amount_minor, currency, items, payment_method,
    status, decision, created_at)
  select 'ORD-' || md5($1 || n), $1, n, 'crowd', $1 || '-' || translate(n::text, '0123456789', 'ghjkmnpqvw'), 1, 'JPY', '[]',
    'pm_ok', 'confirmed', 'keep', now() + interval '1 hour'
  from generate_series(1, 1200) n`;

/** Follows every cursor. */
async function search(pool: pg.Pool, filter: Partial<ListFilter>, limit = 1): Promise<string[]> {
  const lists = createOrderLists(pool, LIMITS);
  const ids: string[] = [];
  let after: ListPosition | undefined;
  do {
    const page = await lists.page({ tenant: undefined, ...filter }, after, limit);
    ids.push(...page.orders.map(({ id }) => id));
    after = page.next;
  } while (after !== undefined);
  return ids;
}

describe('the forgiving search', () => {
  let database: TestDatabase;
  before(async () => {
    database = await createDatabase('orders');
  });
  after(() => database.drop());

  for (const [name, options] of Object.entries(DATABASES)) {
    it(`finds orders from before and after its migration, without a superuser, in ${name}`, async () => {
      const own = `search_${randomUUID().slice(0, 8)}`;
      await database.pool.query(`create role ${own} login password '${own}'`);
      await database.pool.query(`create database ${own} template template0 ${options}`);
      const url = Object.assign(new URL(database.url), { pathname: own });
      // The role does not own the database, so it may not create an extension.
      const admin = openPool(url.href);
      await admin.query(`grant create on schema public to ${own}`).finally(() => admin.end());
      Object.assign(url, { username: own, password: own });
      const pool = openPool(url.href);
      try {
        const client = new pg.Client({ connectionString: url.href });
        await client.connect();
        await migratorOf(client, MIGRATIONS)
          .migrate('14')
          .finally(() => client.end());
        const ids: string[] = [];
        for (const [index, [columns]] of CASES.entries()) {
          if (index === 8) {
            await pool.query(NEWER_ORDERS, ['other']);
            await migrate('orders', url.href);
          }
          const id = await insertOrder(pool, 'shop', columns);
          ids.push((columns as { order_id?: string }).order_id ?? id);
        }

        // The tenant's orders are all recent. Among all tenants', only the index finds them.
        for (const tenant of ['shop', undefined]) {
          for (const [index, [, hits, misses]] of CASES.entries()) {
            for (const text of [...hits, ...misses]) {
              const wanted = hits.includes(text) ? [ids[index]] : [];
              assert.deepEqual(await search(pool, { tenant, search: text }), wanted, text);
            }
          }
        }
        assert.equal((await search(pool, { search: 'CROWD' }, 100)).length, 1200);
      } finally {
        await pool.end();
        await database.pool.query(`drop database ${own} with (force)`);
      }
    });
  }

  it('ignores the case of every letter, and how it is composed', async () => {
    const letters = Array.from({ length: 0x1f000 }, (_, point) => point)
      .filter((point) => point < 0xd800 || point > 0xdfff)
      .map((point) => String.fromCodePoint(point))
      .filter((one) => one.toLowerCase() !== one && one !== 'İ' && one.normalize('NFKC') === one)
      // Later versions of Unicode add scripts.
      .filter((one) => /\p{sc=Latin}|\p{sc=Greek}|\p{sc=Cyrillic}|\p{sc=Armenian}/u.test(one))
      .filter((one) => one < '\u2c00');

    const { rows } = await database.pool.query(
      'select a from unnest($1::text[], $2::text[]) as pairs (a, b) where search_fold(a) <> search_fold(b)',
      [letters, letters.map((one) => one.toLowerCase().normalize('NFD'))],
    );

    assert.ok(letters.length > 500);
    assert.deepEqual(rows, []);
  });

  it('pages through recent and old matches, under every other filter', async () => {
    const { pool } = database;
    const cancelled = { status: 'cancelled', decision: 'undo', reason: 'out-of-stock' };
    const add = (tenant: string, day: string, columns = {}) =>
      insertOrder(pool, tenant, { reference: 'a-Needle', created_at: `${day}T00:00Z`, ...columns });
    const ids = [
      await add('a', '2999-01-01'),
      await add('b', '2020-01-03', { user_id: 'bob' }),
      await add('a', '2020-01-02', cancelled),
      await add('a', '2020-01-01', { ...cancelled, status: 'needs_attention' }),
    ];
    await pool.query(NEWER_ORDERS, ['a']);

    for (const [filter, wanted] of [
      [{}, [0, 1, 2, 3]],
      [{ tenant: 'a' }, [0, 2, 3]],
      [{ status: 'confirmed' }, [0, 1]],
      [{ attention: true }, [3]],
      [{ attention: false }, [0, 1, 2]],
      [{ userId: 'bob' }, [1]],
      [{ q: 'bob' }, [1]],
      [{ q: 'crowd' }, []],
      [{ createdFrom: new Date('2020-01-01T20:00Z') }, [0, 1, 2]],
    ] as const) {
      assert.deepEqual(
        await search(pool, { ...filter, search: 'needle' }),
        wanted.map((index) => ids[index]),
        JSON.stringify(filter),
      );
    }
  });

  it('pages through the orders of both apostrophes, newest first', async () => {
    const ids: string[] = [];
    for (const user_id of ["o'hara", 'o’hara', 'o’hara', "o'hara", "o'hara"])
      ids.unshift(await insertOrder(database.pool, 'e', { user_id }));

    assert.deepEqual(await search(database.pool, { search: 'O’Hara' }), ids);
  });

  it('finds an apostrophe in an encoding that has only one', async () => {
    const name = `search_${randomUUID().slice(0, 8)}`;
    await database.pool.query(
      `create database ${name} template template0 encoding 'LATIN1' locale 'C'`,
    );
    const { href } = Object.assign(new URL(database.url), { pathname: name });
    const pool = openPool(href);
    try {
      await migrate('orders', href);
      const id = await insertOrder(pool, 'shop', { user_id: "o'hara" });

      assert.deepEqual(await search(pool, { search: 'o’hara' }), [id]);
    } finally {
      await pool.end();
      await database.pool.query(`drop database ${name} with (force)`);
    }
  });

  it('resumes an interrupted backlog at the next migration', async () => {
    const { pool, url } = database;
    const id = await insertOrder(pool, 'd', { reference: 'left behind' });
    await pool.query('delete from order_search where order_id = $1', [id]);
    await pool.query('insert into order_search_backlog values ($1)', [id.slice(0, -1)]);

    assert.deepEqual(await migrate('orders', url), []);

    assert.deepEqual(await search(pool, { search: 'behind' }), [id]);
  });

  it('is migrated without a deadlock beside a transaction that holds a record and then writes its order', async () => {
    const { pool, url, drop } = await createDatabase('orders');
    const tx = await pool.connect();
    try {
      await tx.query('drop schema public cascade; create schema public');
      await migratorOf(tx, MIGRATIONS).migrate('14');
      await tx.query('begin; delete from claims');
      const migrated = migrate('orders', url);
      // The migration sleeps between its tries for the lock, and every poll may fall into such a pause.
      const waiting = `select from pg_stat_activity where datname = current_database() and wait_event in ('relation', 'PgSleep')`;
      await until(async () => (await pool.query(waiting)).rowCount === 1);

      const id = await insertOrder(tx as unknown as pg.Pool, 'shop');
      await tx.query('commit');
      await migrated;

      assert.deepEqual(await search(pool, { search: 'U1' }), [id]);
    } finally {
      tx.release();
      await drop();
    }
  });

  it('follows an order that gets its payment ID, or is deleted', async () => {
    const { pool } = database;
    const id = await insertOrder(pool, 'c', { status: 'processing', decision: null });
    const notes = { payment: { details: { paymentId: 'pi_late' } } };

    await pool.query('update orders set step_notes = $2 where order_id = $1', [id, notes]);
    assert.deepEqual(await search(pool, { search: 'pi_late' }), [id]);

    await pool.query('delete from orders where order_id = $1', [id]);
    const { rowCount } = await pool.query('select from order_search where order_id = $1', [id]);
    assert.equal(rowCount, 0);
  });
});
