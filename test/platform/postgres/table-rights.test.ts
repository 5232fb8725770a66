import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { cp, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import pg from 'pg';
import { onDatabases } from '../../support/doctor.ts';
import { temporaryFolder } from '../../support/cleanup.ts';
import { postgresChecks } from '../../../src/cli/doctor/postgres-checks.ts';
import { parseConfig } from '../../../src/platform/config/config.ts';
import { DATABASES, migrate } from '../../../src/platform/postgres/migrate.ts';
import type { DatabaseName } from '../../../src/platform/postgres/migrate.ts';
import { giveMissingRights } from '../../../src/platform/postgres/table-rights.ts';
import { applyMigrations } from '../../../src/saga/internal/index.ts';
import { DATABASES as VARIABLES } from '../../support/databases.ts';
import { createDatabase } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';

/** A released migration never changes, so a release's database is that of its last version. */
const VERSIONS = {
  'the oldest release': { orders: 6, payment: 1, inventory: 2 },
  '0.6.0': { orders: 25, payment: 9, inventory: 5 },
  '0.7.0': { orders: 28, payment: 9, inventory: 5 },
  'this build': { orders: Infinity, payment: Infinity, inventory: Infinity },
};
type Release = keyof typeof VERSIONS;

const LOGINS = ['owner', 'member', 'superuser'] as const;
type Login = (typeof LOGINS)[number];

describe('the rights to the tables after migrate', () => {
  let database: TestDatabase;
  let owner: string;

  beforeEach(async () => {
    database = await createDatabase('inventory');
    // The name needs quotes.
    owner = `Shop ${randomUUID()}`;
    await database.pool.query(`
      drop schema public cascade;
      create role "${owner}" login password 'secret';
      create role "${owner} too" login password 'secret' in role "${owner}";
      create schema public authorization "${owner}";
      create table customers (id integer)`);
  });
  afterEach(() => database.drop());

  function urlOf(login: Login): string {
    if (login === 'superuser') return database.url;
    const username = login === 'owner' ? owner : `${owner} too`;
    return Object.assign(new URL(database.url), { username, password: 'secret' }).href;
  }

  async function as<T>(login: Login, use: (client: pg.Client) => Promise<T>): Promise<T> {
    const client = new pg.Client(urlOf(login));
    await client.connect();
    return use(client).finally(() => client.end());
  }

  /** Does what that release's `migrate` did to the tables. */
  async function migrateTo(release: Release, name: DatabaseName, login: Login): Promise<void> {
    const copy = temporaryFolder('migrations');
    await cp(new URL(`../../../migrations/${name}`, import.meta.url), copy, {
      recursive: true,
      filter: (file) => !(Number.parseInt(basename(file)) > VERSIONS[release][name]),
    });
    const migrations = { folder: pathToFileURL(copy), table: 'schema_versions' };
    await as(login, (client) => applyMigrations(client, () => Promise.resolve(migrations)));
  }

  async function breakWith070(name: DatabaseName, from: Release = '0.6.0'): Promise<void> {
    await migrateTo(from, name, 'owner');
    await migrateTo('0.7.0', name, 'superuser');
  }

  /** No migration is left to run, and the administrator owns every table since the oldest release. */
  async function breakAll(name: DatabaseName): Promise<void> {
    await migrateTo('the oldest release', name, 'owner');
    await migrateTo('this build', name, 'superuser');
  }

  /** The tables of the schema that the owner fails to read or write. The shop's own is always among them. */
  const unusable = () =>
    as('owner', async (client) => {
      const { rows } = await client.query<{ name: string }>(
        `select tablename as name from pg_tables where schemaname = 'public' order by 1`,
      );
      const failed: string[] = [];
      for (const { name } of rows) {
        await client
          .query(
            `select from ${name} for update; delete from ${name} where false;
             insert into ${name} overriding system value select * from ${name} where false`,
          )
          .catch(() => failed.push(name));
      }
      return failed;
    });

  const ownerOf = async (table: string) =>
    (
      await database.pool.query<{ tableowner: string }>(
        'select tableowner from pg_tables where tablename = $1',
        [table],
      )
    ).rows[0]!.tableowner;

  const statementsIn = (text = '') =>
    /As an administrator, run in this database: (.*)/.exec(text)![1]!;

  async function doctorOn(name: DatabaseName) {
    const checks = await onDatabases(
      parseConfig({ [VARIABLES[name]]: urlOf('owner') }),
      (databases) => Promise.all(postgresChecks(databases)),
    );
    return checks.find((check) => check.name === `schema of ${name}`)!;
  }

  for (const name of DATABASES) {
    for (const login of LOGINS) {
      for (const release of ['the oldest release', '0.6.0'] as const) {
        it(`${name} of ${release}, migrated as ${login}: the owner can use each`, async () => {
          await migrateTo(release, name, 'owner');

          await migrate(name, urlOf(login));

          assert.deepEqual(await unusable(), ['customers']);
          assert.equal((await doctorOn(name)).state, 'ok');
        });
      }

      const result = login === 'superuser' ? 'are repaired' : 'it prints the repair';
      it(`${name} that an administrator owns, migrated as ${login}: ${result}`, async () => {
        await breakAll(name);
        assert.notDeepEqual(await unusable(), ['customers']);

        const error = await migrate(name, urlOf(login)).then(() => undefined, String);

        assert.equal(error === undefined, login === 'superuser', error);
        if (error !== undefined) await database.pool.query(statementsIn(error));
        assert.deepEqual(await unusable(), ['customers']);
        assert.deepEqual(await migrate(name, urlOf('owner')), []);
      });
    }

    it(`doctor names the tables of ${name} that an administrator owns, and its cure works`, async () => {
      await breakAll(name);
      const tables = (await unusable()).filter((table) => table !== 'customers');

      const { state, detail, todo } = await doctorOn(name);

      assert.equal(state, 'fail');
      assert.deepEqual(
        /cannot use (.*), which/.exec(detail)![1]!.split(', ').sort(),
        tables.sort(),
      );
      await database.pool.query(statementsIn(todo));
      assert.equal((await doctorOn(name)).state, 'ok');
    });
  }

  for (const name of ['orders', 'payment'] as const) {
    it(`says who can run a migration of ${name} that changes an administrator’s object`, async () => {
      await breakWith070(name, 'the oldest release');

      await assert.rejects(
        migrate(name, urlOf('owner')),
        /Run migrate with the login .* as an administrator/,
      );

      await migrate(name, urlOf('superuser'));
      assert.deepEqual(await unusable(), ['customers']);
    });
  }

  it('makes the owner a new table’s owner, so that its next migration can change it', async () => {
    await breakWith070('orders');

    await Promise.all([1, 2, 3].map(() => migrate('orders', urlOf('superuser'))));

    assert.equal(await ownerOf('order_money_times'), owner);
  });

  for (const rights of ['select, insert, update, delete', 'select, insert']) {
    it(`changes nothing if ${rights} were granted by hand`, async () => {
      await breakWith070('orders');
      await database.pool.query(`grant ${rights} on order_money_times to "${owner}"`);

      for (const login of LOGINS) await migrate('orders', urlOf(login));

      assert.equal(await ownerOf('order_money_times'), await ownerOf('customers'));
    });
  }

  it('works if only the administrator can create objects, and is no superuser', async () => {
    await migrateTo('0.6.0', 'orders', 'owner');
    await database.pool.query(`
      alter schema public owner to "${owner} too";
      grant usage on schema public to "${owner}"`);

    await migrate('orders', urlOf('member'));

    assert.deepEqual(await unusable(), ['customers']);
  });

  describe('with a fork’s migration that an administrator has run', () => {
    /** @returns the check with which `migrate` ends. */
    async function fork(sql: string): Promise<(login: Login) => Promise<void>> {
      await as('owner', (client) => client.query('create table claims ()'));
      const folder = temporaryFolder('migrations');
      await writeFile(join(folder, '9000.do.fork.sql'), sql);
      await database.pool.query(sql);
      const migrations = { folder: pathToFileURL(folder), table: 'schema_versions' };
      return (login) => as(login, (client) => giveMissingRights(client, migrations, 'claims'));
    }

    it('gives the owner a table to which it has no right', async () => {
      const check = await fork('CREATE TABLE IF NOT EXISTS "gifts" (id integer)');

      await check('superuser');

      assert.equal(await ownerOf('gifts'), owner);
    });

    for (const [kind, sql] of Object.entries({
      'whose rights it has limited': 'create table log (); grant insert on log to public',
      'in a schema that the owner cannot use': 'create schema reports; create table reports.log ()',
    })) {
      it(`leaves a table ${kind}`, async () => {
        const check = await fork(sql);

        for (const login of LOGINS) await check(login);

        assert.equal(await ownerOf('log'), await ownerOf('customers'));
      });
    }
  });

  it('takes no table from a role that would lose its rights, such as the other service’s', async () => {
    await database.pool.query(`
      revoke "${owner}" from "${owner} too";
      grant all on schema public to "${owner} too"`);
    await migrate('payment', urlOf('member'));

    const error = await migrate('inventory', urlOf('owner')).catch(String);

    await database.pool.query(statementsIn(String(error)));
    assert.ok(!(await unusable()).includes('idempotency_keys'));
    assert.equal(await ownerOf('idempotency_keys'), await ownerOf('charges'));
  });
});
