import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { DATABASES, migrate } from '../../../src/platform/postgres/migrate.ts';
import { createDatabase } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';

const FIRST = new URL('../../../migrations/orders/0001.do.claims-and-orders.sql', import.meta.url);

describe('a migration', () => {
  it('times out on a server that accepts connections and never responds', async () => {
    const silent = createServer((socket) => socket.resume()).listen(0, '127.0.0.1');
    await once(silent, 'listening');
    const { port } = silent.address() as AddressInfo;

    await assert.rejects(
      migrate('orders', `postgresql://any@127.0.0.1:${port}/orders`),
      /The database for orders can't be used: .*timeout/,
    );

    silent.close();
    await once(silent, 'close');
  });

  it('limits how long it keeps its locks if its machine is lost', async () => {
    const database = await createDatabase('payment');
    try {
      await database.pool.query(`
        drop schema public cascade;
        create schema public;
        create table limits (value text);
        create function note_limit() returns event_trigger language plpgsql as $$
          begin insert into limits values (current_setting('idle_in_transaction_session_timeout')); end $$;
        create event trigger note_limit on ddl_command_end execute function note_limit()`);

      await migrate('payment', database.url);

      const { rows } = await database.pool.query('select distinct value from limits');
      assert.deepEqual(rows, [{ value: '1min' }]);
    } finally {
      await database.drop();
    }
  });

  it('ignores the database’s statement timeout', async () => {
    const database = await createDatabase('payment');
    try {
      await database.pool.query('drop schema public cascade; create schema public');
      await onCommand(database, 'CREATE TABLE', 'pg_sleep(0.3)');
      await database.pool.query(`do $$ begin
        execute format('alter database %I set statement_timeout = 100', current_database()); end $$`);

      assert.deepEqual((await migrate('payment', database.url)).slice(0, 3), [1, 2, 3]);
    } finally {
      await database.drop();
    }
  });

  for (const first of DATABASES) {
    it(`puts all three schemas into the database of ${first}`, async () => {
      const database = await createDatabase(first);
      const migrateAll = () => Promise.all(DATABASES.map((name) => migrate(name, database.url)));
      try {
        const applied = await migrateAll();

        assert.deepEqual(
          applied.map(([version]) => version),
          DATABASES.map((name) => (name === first ? undefined : 1)),
        );
        assert.deepEqual(await migrateAll(), [[], [], []]);
        await database.pool.query('select from orders, charges, reservations');
      } finally {
        await database.drop();
      }
    });
  }

  describe('of an existing orders database', () => {
    let database: TestDatabase;

    beforeEach(async () => {
      database = await createDatabase('orders');
      await database.pool.query(`
        drop schema public cascade;
        create schema public;
        ${await readFile(FIRST, 'utf8')};
        create table schema_versions (version bigint primary key);
        insert into schema_versions values (1)`);
    });
    afterEach(() => database.drop());

    it('does not deadlock with the reconciler', async () => {
      await onCommand(database, 'CREATE INDEX', 'pg_sleep(0.2)');
      // The locks of a round, on any version of the schema.
      const round = `with taken as (select order_id from orders limit 10 for update skip locked)
        update orders set checked_at = now() where order_id in (table taken)`;
      const migrated = new AbortController();
      const rounds = (async () => {
        while (!migrated.signal.aborted) await database.pool.query(round);
      })();

      const [next] = await migrate('orders', database.url).finally(() => migrated.abort());

      assert.equal(next, 2);
      await rounds;
    });

    it('leaves only complete versions if it is killed, and concurrent migrations resume from there', async () => {
      // The first of these is in version 6.
      await onCommand(database, 'DROP INDEX', 'pg_terminate_backend(pg_backend_pid())');
      await assert.rejects(migrate('orders', database.url), /terminat/);
      await database.pool.query('drop event trigger on_command');

      const applied = await Promise.all([1, 2, 3].map(() => migrate('orders', database.url)));

      const versions = applied.flat();
      assert.equal(Math.min(...versions), 6);
      assert.equal(new Set(versions).size, versions.length);
    });
  });
});

/** Makes Postgres run a statement at the end of each such command, in the command's transaction. */
async function onCommand({ pool }: TestDatabase, tag: string, act: string): Promise<void> {
  await pool.query(`
    create function on_command() returns event_trigger language plpgsql as $$
      begin perform ${act}; end $$;
    create event trigger on_command on ddl_command_end when tag in ('${tag}') execute function on_command()`);
}
