import assert from 'node:assert/strict';
import pg from 'pg';
import { postgresChecks } from '../../../src/cli/doctor/postgres-checks.js';
import { useNewestLevel } from '../../../src/launcher/postgres/seed.js';
import { parseConfig } from '../../../src/platform/config.js';
import { connectionName, levelOf } from '../../../src/platform/postgres/upgrade-level.js';
import { listenForOutcomes } from '../../../src/saga/postgres/index.js';
import { command, jsonOf } from '../../cli/command.js';
import { createDatabase } from '../../support/postgres.js';
import type { TestDatabase } from '../../support/postgres.js';
import { until } from '../../support/until.js';

describe('order-saga upgrade', () => {
  let database: TestDatabase;
  const cleanUps: (() => Promise<unknown>)[] = [];

  const upgrade = (...args: string[]) =>
    command({ DATABASE_URL: database.url }, ['upgrade', ...args]);
  const setLevel = (level: number) =>
    database.pool.query('update settings set workflow_version = $1', [level]);

  async function connect(name: string, connectionString = database.url): Promise<void> {
    const client = new pg.Client({ connectionString, application_name: name });
    await client.connect();
    cleanUps.push(() => client.end());
  }

  beforeEach(async () => {
    database = await createDatabase('orders');
    cleanUps.push(database.drop);
    await setLevel(2);
  });
  afterEach(async () => {
    for (const cleanUp of cleanUps.splice(0).reverse()) await cleanUp();
  });

  for (const level of [1, 2, 3, 4]) {
    it(`switches from level ${level} once`, async () => {
      await setLevel(level);

      const results = [jsonOf(await upgrade('--json')), jsonOf(await upgrade('--json'))];

      assert.deepEqual(results, [
        { workflowVersion: 2, level: 5, isChanged: true },
        { workflowVersion: 2, level: 5, isChanged: false },
      ]);
      assert.equal(await levelOf(database.pool), 5);
    });
  }

  for (const name of ['api', 'worker', 'outcomes', 'worker level 2', 'api level 3']) {
    it(`fails while "order-saga ${name}" is connected, and names it`, async () => {
      await connect(`order-saga ${name}`);
      await connect(`order-saga ${name}`);

      const { exitCode, err } = await upgrade();

      assert.deepEqual([exitCode, await levelOf(database.pool)], [3, 2]);
      assert.ok(err.includes(`: "order-saga ${name}" (2 connections from 127.0.0.1).`), err);
      assert.match(err, /--force/);
    });
  }

  it('sees the processes of another login, though not their address', async () => {
    const url = new URL(database.url);
    url.username = url.password = `deploy_${url.pathname.slice(1)}`;
    await database.pool.query(
      `create role ${url.username} login password '${url.password}';
       grant select, update on settings to ${url.username}`,
    );
    await connect('order-saga worker');

    const { exitCode, out } = await command({ DATABASE_URL: url.href }, ['upgrade', '--json']);

    assert.equal(exitCode, 3);
    assert.match(out, /^\{"error":.*order-saga worker\\" \(1 connection\)/);
  });

  it('switches with --force, and then no longer fails', async () => {
    await connect('order-saga worker');

    const [forced, repeated] = [await upgrade('--force'), await upgrade()];

    assert.deepEqual([forced.exitCode, repeated.exitCode], [0, 0]);
    assert.match(forced.out, /now at level 5/);
    assert.match(repeated.out, /already at level 5/);
  });

  it('ignores current and newer processes, the library, other programs and other databases', async () => {
    const other = await createDatabase('orders');
    cleanUps.push(other.drop);
    await connect('order-saga worker', other.url);
    const names = ['order-saga api level 10', 'order-saga payment', 'my order-saga api'];
    for (const name of [connectionName('api'), connectionName('worker'), ...names])
      await connect(name);
    cleanUps.push(listenForOutcomes(database.url, assert.ifError).close);
    const listeners = `select from pg_stat_activity where datname = current_database() and query like 'listen %'`;
    await until(async () => (await database.pool.query(listeners)).rowCount === 1);

    assert.equal(jsonOf(await upgrade('--json'))['isChanged'], true);
  });

  it('leaves the level of a newer release as it is', async () => {
    await setLevel(99);

    assert.equal(jsonOf(await upgrade('--json'))['level'], 99);
    assert.equal(await levelOf(database.pool), 99);
  });

  it('keeps npm start off the data of a newer release', async () => {
    await setLevel(99);

    await assert.rejects(useNewestLevel(database.url), /at upgrade level 99, but this release/);
  });

  it('is what doctor asks for below the newest level', async () => {
    const found = [];
    for (const level of [1, 2, 3, 4, 5, 6]) {
      await setLevel(level);
      const checks = await Promise.all(postgresChecks(parseConfig({ DATABASE_URL: database.url })));
      const { state, detail } = checks.find(({ name }) => name === 'workflow version')!;
      found.push(`${state}: ${detail}`);
    }

    assert.deepEqual(found, [
      'warn: new orders start on version 1, at upgrade level 1 of 5',
      'warn: new orders start on version 2, at upgrade level 2 of 5',
      'warn: new orders start on version 2, at upgrade level 3 of 5',
      'warn: new orders start on version 2, at upgrade level 4 of 5',
      'ok: new orders start on version 2, at upgrade level 5',
      'warn: at upgrade level 6, but this release handles only level 5; deploy a newer release',
    ]);
  });
});
