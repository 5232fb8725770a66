import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import pg from 'pg';
import { DATABASES, migrate, schemaVersions } from '../../../src/platform/postgres/migrate.ts';
import { checkDatabase } from '../../../src/platform/postgres/startup.ts';
import { searchPathParameter } from '../../../src/platform/postgres/url.ts';
import { toSagaRow } from '../../../src/saga/internal/index.ts';
import { migrate as migrateLibrary } from '../../../src/saga/postgres/index.ts';
import { defaultTable } from '../../../src/saga/postgres/table.ts';
import { ROOT } from '../../support/build.ts';
import { createDatabase, openPool } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';

describe('a shop’s own database', () => {
  let database: TestDatabase;

  beforeEach(async () => {
    database = await createDatabase('payment');
    await database.pool.query('drop schema public cascade; create schema public');
  });
  afterEach(() => database.drop());

  const urlWith = (parameter: string) => `${database.url.replace(/\?.*/, '')}?${parameter}`;
  const urlIn = (path: string) => urlWith(searchPathParameter(path));

  async function withPool<T>(url: string, use: (pool: pg.Pool) => Promise<T>): Promise<T> {
    const pool = openPool(url);
    return use(pool).finally(() => pool.end());
  }

  async function tablesIn(schema: string): Promise<string[]> {
    const sql = 'select tablename as name from pg_tables where schemaname = $1 order by 1';
    const { rows } = await database.pool.query<{ name: string }>(sql, [schema]);
    return rows.map(({ name }) => name);
  }

  async function migrateAll(url: string): Promise<void> {
    for (const name of DATABASES) await migrate(name, url);
    for (const name of DATABASES) await withPool(url, (pool) => checkDatabase(pool, name));
  }

  it('says to encode a URL with a bare %', async () => {
    await assert.rejects(
      migrate('orders', `${urlIn('public')}&application_name=50%off`),
      /write % as %25/,
    );
  });

  it('says what to do if another migration has run under a number, and that works', async () => {
    await migrate('payment', database.url);
    const [table] = (await tablesIn('public')).filter((name) => name.includes('versions'));
    await database.pool.query(`update ${table!} set md5 = 'of a fork' where version = 9;
      alter table provider_status drop column events_key, drop column events_left`);

    const message = String(await migrate('payment', database.url).catch(String));

    assert.match(message, /Migration 9 .* differs .*Restore the file/);
    await database.pool.query(/update .* = 9\b/.exec(message)![0]);
    assert.deepEqual(await migrate('payment', database.url), [9]);
  });

  it('takes orders, payment and inventory in a schema each', async () => {
    for (const name of DATABASES) {
      await database.pool.query(`create schema ${name}`);
      const versions = () => withPool(urlIn(name), (pool) => schemaVersions(name, pool));
      const { has, newest } = await versions();

      const applied = await Promise.all([migrate(name, urlIn(name)), migrate(name, urlIn(name))]);

      assert.deepEqual([has, applied.flat().length, (await versions()).has], [0, newest, newest]);
    }
    assert.deepEqual(await tablesIn('public'), []);
  });

  it('takes a schema whose name needs quotes', async () => {
    await database.pool.query('create schema "Order Saga"');

    await migrate('inventory', urlIn('Order Saga'));

    assert.ok((await tablesIn('Order Saga')).includes('stock'));
  });

  it('says so if the schema does not exist', async () => {
    await assert.rejects(migrate('orders', urlIn('none')), /Create the schema/);
  });

  for (const table of ['orders', 'settings', 'claims', 'charges', 'idempotency_keys']) {
    it(`with a table "${table}" gets advice that works`, async () => {
      await database.pool.query(`create table ${table} (id integer)`);

      const message = await migrateAll(database.url).then(() => '', String);

      assert.match(message, new RegExp(`"${table}" already exists.*database or a schema of its`));
      const [, statement, parameter] = /run "(.*?)".* (options=\S+)/.exec(message)!;
      await database.pool.query(statement!);
      await migrateAll(urlWith(parameter!));
    });
  }

  it('keeps nothing of a first migration that fails', async () => {
    await database.pool.query('create table settings ()');

    await assert.rejects(migrate('orders', database.url), /already exists/);

    assert.deepEqual(await tablesIn('public'), ['settings']);
  });

  it('may have tables of our names later on the search path', async () => {
    const tables = ['charges', 'claims', 'orders', 'reservations', 'schema_versions'];
    for (const table of tables) await database.pool.query(`create table ${table} (id integer)`);
    await database.pool.query('create schema saga');

    await migrateAll(urlIn('saga,public'));

    assert.deepEqual(await tablesIn('public'), tables);
  });

  it('may publish all tables, because each has a key', async () => {
    await database.pool.query('create publication everything for all tables');

    await migrateAll(database.url);
    await migrateLibrary(database.pool);

    const { rows } = await database.pool.query(`
      select tablename from pg_publication_tables
      where not exists (select from pg_index where indrelid = to_regclass(tablename) and indisprimary)`);
    assert.deepEqual(rows, []);
    for (const table of await tablesIn('public'))
      await database.pool.query(`delete from ${table} where false`);
  });

  it('may have added the missing key itself', async () => {
    await migrate('orders', database.url);
    const addKey = await readFile(
      join(ROOT, 'migrations/orders/0025.do.search-backlog-key.sql'),
      'utf8',
    );

    await assert.doesNotReject(database.pool.query(addKey));
  });

  for (const style of ['SQL, DMY', 'German', 'Postgres, MDY']) {
    describe(`with DateStyle = '${style}'`, () => {
      beforeEach(() => database.setDateStyle(style));

      it('gives the app the right dates', async () => {
        const at = new Date('2026-02-03T04:05:06.789Z');

        const { rows } = await withPool(database.url, (pool) =>
          pool.query('select $1::timestamptz as at', [at]),
        );

        assert.deepEqual(rows, [{ at }]);
      });

      it('is named by the library, which does not own its pool', async () => {
        const pool = new pg.Pool({ connectionString: database.url }).on('error', () => undefined);
        try {
          const { rows } = await pool.query<Record<string, unknown>>(
            `select now() as created_at, now() as updated_at, '1' as input`,
          );

          assert.throws(() => toSagaRow(defaultTable('trip'), rows[0]!), /set DateStyle = 'ISO'/);
          await assert.rejects(migrateLibrary(pool), /set DateStyle = 'ISO'/);
        } finally {
          await pool.end();
        }
      });
    });
  }
});
