import assert from 'node:assert/strict';
import pg from 'pg';
import { connectionName } from '../../../src/platform/postgres/older-processes.ts';
import { migratorOf } from '../../../src/saga/internal/index.ts';
import { listenForOutcomes } from '../../../src/saga/postgres/index.ts';
import { command } from '../../cli/command.ts';
import { createDatabase } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';
import { until } from '../../support/until.ts';

const MIGRATIONS = {
  folder: new URL('../../../migrations/orders', import.meta.url),
  table: 'schema_versions',
};

/** The schemas before and after the migration that raises the level, and the one before there was a level. */
const [BEFORE_RAISE, AFTER_RAISE, BEFORE_SETTINGS] = [28, 29, 6];

describe('order-saga migrate, beside older processes,', () => {
  let database: TestDatabase;
  const cleanUps: (() => Promise<unknown>)[] = [];

  const migrate = (url = database.url) => command({ DATABASE_URL: url }, ['migrate']);
  const valueOf = async (sql: string) =>
    (await database.pool.query<{ value: unknown }>(`select (${sql}) as value`)).rows[0]?.value;
  const version = () => valueOf('select max(version)::integer from schema_versions');
  const level = () => valueOf('select workflow_version from settings');

  async function goBackTo(schemaVersion: number, storedLevel?: number): Promise<void> {
    await database.pool.query('drop schema public cascade; create schema public');
    await migratorOf(database.pool, MIGRATIONS).migrate(String(schemaVersion));
    if (storedLevel !== undefined)
      await database.pool.query('update settings set workflow_version = $1', [storedLevel]);
  }

  async function connect(name: string, connectionString = database.url): Promise<void> {
    const client = new pg.Client({ connectionString, application_name: name });
    await client.connect();
    cleanUps.push(() => client.end());
  }

  beforeEach(async () => {
    database = await createDatabase('orders');
    cleanUps.push(database.drop);
  });
  afterEach(async () => {
    for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
  });

  it('gives a new database the highest level', async () => {
    assert.equal(await level(), 5);
  });

  for (const before of [1, 2, 3, 4]) {
    it(`raises level ${before}, and notes from when a resolve has terms`, async () => {
      await goBackTo(BEFORE_RAISE, before);
      const begun = (await valueOf('select clock_timestamp()::text')) as string;

      assert.equal((await migrate()).exitCode, 0);

      const isNotedNow = await valueOf(`select level_4_since > '${begun}' from settings`);
      assert.deepEqual([await level(), isNotedNow], [5, before < 4]);
    });
  }

  for (const name of [
    'api',
    'worker',
    'outcomes',
    'api level 3',
    'worker level 5',
    'api 0.8.0',
    'worker 0.8.0',
  ]) {
    it(`changes nothing while "order-saga ${name}" is connected, and names it`, async () => {
      await goBackTo(BEFORE_RAISE - 1, 2);
      await connect(`order-saga ${name}`);
      await connect(`order-saga ${name}`);

      const { exitCode, err } = await migrate();

      assert.deepEqual([exitCode, await version(), await level()], [1, BEFORE_RAISE - 1, 2]);
      assert.ok(err.includes(`: "order-saga ${name}" (2 connections from 127.0.0.1).`), err);
    });
  }

  it('changes nothing in a database that has no level yet', async () => {
    await goBackTo(BEFORE_SETTINGS);
    await connect('order-saga worker');

    assert.deepEqual([(await migrate()).exitCode, await version()], [1, BEFORE_SETTINGS]);
  });

  it('sees the processes of another login, though not their address', async () => {
    await goBackTo(BEFORE_RAISE, 2);
    const url = new URL(database.url);
    url.username = url.password = `deploy_${url.pathname.slice(1)}`;
    await database.pool.query(
      `create role ${url.username} login password '${url.password}';
       grant usage on schema public to ${url.username};
       grant select on settings, schema_versions to ${url.username}`,
    );
    await connect('order-saga worker');

    assert.match((await migrate(url.href)).err, /"order-saga worker" \(1 connection\)/);
  });

  it('changes nothing although the level is raised', async () => {
    await goBackTo(AFTER_RAISE);
    await connect('order-saga worker level 5');

    assert.deepEqual([(await migrate()).exitCode, await version()], [1, AFTER_RAISE]);
  });

  it('fills an empty schema, which no process can be using', async () => {
    await goBackTo(0);
    await connect('order-saga worker level 5');

    assert.equal((await migrate()).exitCode, 0);
  });

  it('ignores the last release, the library, other programs and other databases', async () => {
    await goBackTo(BEFORE_RAISE, 2);
    const other = await createDatabase('orders');
    cleanUps.push(other.drop);
    await connect('order-saga worker', other.url);
    const names = [
      'order-saga api 0.9.0 level 6',
      'order-saga worker 0.9.0 level 6',
      'order-saga payment',
      'my order-saga api',
    ];
    for (const name of [connectionName('api'), connectionName('worker'), ...names])
      await connect(name);
    cleanUps.push(listenForOutcomes(database.url, assert.ifError).close);
    const listeners = `select from pg_stat_activity where datname = current_database() and query like 'listen %'`;
    await until(async () => (await database.pool.query(listeners)).rowCount === 1);

    assert.deepEqual([(await migrate()).exitCode, await level()], [0, 5]);
  });
});
