import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import packageJson from '../../package.json' with { type: 'json' };
import { temporaryFolder } from '../support/cleanup.ts';
import { freePort } from '../../src/platform/http/free-port.ts';
import { connectTemporal, temporalConfig } from '../../src/platform/temporal/connect.ts';
import { pollersOf } from '../../src/platform/temporal/pollers.ts';
import { startAddedServices } from '../support/added-steps.ts';
import { built, ROOT } from '../support/build.ts';
import { createDatabase } from '../support/postgres.ts';
import { startProcess } from '../support/process.ts';
import { sharedTemporal } from '../support/temporal.ts';
import { isUp } from '../support/wire.ts';

const PROCESSES = {
  api: ['orders', 'DATABASE_URL', 'PORT'],
  worker: ['orders', 'DATABASE_URL', 'WORKER_PORT'],
  payment: ['payment', 'PAYMENT_DATABASE_URL', 'PAYMENT_PORT'],
  inventory: ['inventory', 'INVENTORY_DATABASE_URL', 'INVENTORY_PORT'],
} as const;

describe('a starting process', () => {
  const cleanups: (() => Promise<unknown>)[] = [];
  before(built);
  afterEach(async () => {
    for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
  });

  async function databaseOf(name: keyof typeof PROCESSES) {
    const database = await createDatabase(PROCESSES[name][0]);
    cleanups.push(database.drop);
    return database;
  }

  /** The database's URL comes from a file, as in a container. */
  async function start(name: keyof typeof PROCESSES, databaseUrl: string, more = {}) {
    const [, urlVariable, portVariable] = PROCESSES[name];
    const folder = temporaryFolder('startup');
    await writeFile(join(folder, 'url'), `${databaseUrl}\n`);
    const port = await freePort();
    const env = {
      TEMPORAL_ADDRESS: (await sharedTemporal()).address,
      TASK_QUEUE: randomUUID(),
      API_KEYS: 'shop:token',
      ORDER_DEFAULTS: 'off',
      INVENTORY_TOKEN: 'token',
      [`${urlVariable}_FILE`]: join(folder, 'url'),
      [portVariable]: String(port),
      ...(await startAddedServices()),
      ...more,
    };
    const running = startProcess(process.execPath, ['bin/order-saga.js', 'start', name], {
      cwd: ROOT,
      env,
    });
    cleanups.push(
      () => rm(folder, { recursive: true }),
      () => running.stop('SIGKILL'),
    );
    const url = `http://127.0.0.1:${port}`;
    await running.waitUntil(() => isUp(`${url}/healthz`));
    const read = async (path: string) => (await fetch(url + path)).text();
    const startupSays = (text: string) =>
      running.waitUntil(async () => (await read('/startupz')).includes(text));
    const statusOf = async (path: string) => (await fetch(url + path)).status;
    return { ...running, env, url, read, startupSays, statusOf };
  }

  for (const name of ['api', 'worker', 'payment', 'inventory'] as const) {
    it(`${name} waits for the last migration, and then stays started`, async () => {
      const { url, pool } = await databaseOf(name);
      await pool.query(`create table last as select * from schema_versions order by version desc limit 1;
        delete from schema_versions where version in (select version from last)`);
      const newest = Number((await pool.query<{ version: string }>('table last')).rows[0]?.version);
      const { read, startupSays, statusOf, url: server } = await start(name, url);

      await startupSays(`schema at version ${newest - 1} of ${newest}`);
      assert.deepEqual([await statusOf('/startupz'), await statusOf('/readyz')], [503, 503]);
      assert.doesNotMatch(await read('/readyz'), /and migrated/);

      await pool.query('insert into schema_versions table last');
      await startupSays('started');
      await pool.query('drop table schema_versions');
      assert.equal(await statusOf('/startupz'), 200);
      const metric = `order_saga_build_info{version="${packageJson.version}"} 1`;
      assert.ok((await read('/metrics')).includes(metric));
      const proxied = await fetch(`${server}/metrics`, { headers: { 'x-real-ip': '192.0.2.7' } });
      assert.equal(proxied.status, 401);
    });
  }

  it('polls only once it can write its database', async () => {
    const database = await databaseOf('worker');
    await database.makeReadOnly(true);
    const worker = await start('worker', database.url);
    const { client, namespace, close } = connectTemporal(temporalConfig(worker.env));
    cleanups.push(close);
    const pollers = () => pollersOf(client, namespace, worker.env.TASK_QUEUE);
    // A good worker that starts later shows that the first has had the time to poll.
    const good = await start('worker', (await databaseOf('worker')).url);
    await good.waitUntil(
      async () => (await pollersOf(client, namespace, good.env.TASK_QUEUE)).length > 0,
    );

    await worker.startupSays('takes no writes');
    assert.deepEqual(await pollers(), []);

    await database.makeReadOnly(false);
    await worker.waitUntil(async () => (await pollers()).length > 0);
  });

  it('names a wrong password without the user or the host, and still stops', async () => {
    const url = new URL((await databaseOf('worker')).url);
    url.password = 'wrong';
    const worker = await start('worker', url.href);

    await worker.startupSays('"detail":"Postgres: rejects the login."');
    assert.equal(await worker.statusOf('/readyz'), 503);
    await worker.stop();
    assert.equal(await worker.exitCode, 0);
    assert.equal(worker.output().match(/rejects the login/g)?.length, 1);
  });

  it('names a role that may not read the schema’s version, and starts once it may', async () => {
    const { url, pool } = await databaseOf('inventory');
    const limited = new URL(url);
    const role = (limited.username = limited.password = `role_${randomUUID().slice(0, 8)}`);
    await pool.query(`create role ${role} login password '${role}';
      grant all on all tables in schema public to ${role};
      revoke all on schema_versions from ${role}`);

    const { startupSays } = await start('inventory', limited.href);

    await startupSays('denies this role access');
    await pool.query(`grant select on schema_versions to ${role}`);
    await startupSays('started');
  });

  it('starts on the schema of a later release', async () => {
    const { url, pool } = await databaseOf('inventory');
    await pool.query('insert into schema_versions (version) values (9999)');

    const { startupSays, statusOf } = await start('inventory', url);

    await startupSays('started');
    assert.equal(await statusOf('/readyz'), 200);
  });

  it('ignores a Stripe key if the demo is named', async () => {
    const { url } = await databaseOf('payment');
    const named = { PAYMENT_PROVIDER: 'demo', STRIPE_SECRET_KEY: 'sk_live_secret' };

    const payment = await start('payment', url, named);

    assert.equal(await payment.read('/demo'), '{"demo":true}');
  });

  for (const name of ['api', 'payment']) {
    it(`${name} stops at a Stripe key without a provider`, async () => {
      const env = { STRIPE_SECRET_KEY: 'sk_live_secret' };

      const refused = startProcess(process.execPath, ['bin/order-saga.js', 'start', name], {
        cwd: ROOT,
        env,
      });

      assert.equal(await refused.exitCode, 1);
      assert.match(refused.output(), /PAYMENT_PROVIDER must be set, because STRIPE_SECRET_KEY is/);
      assert.doesNotMatch(refused.output(), /sk_live_secret/);
    });
  }
});
