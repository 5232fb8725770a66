import assert from 'node:assert/strict';
import type { Check } from '../../src/cli/doctor/check.ts';
import { freePort } from '../../src/platform/http/free-port.ts';
import { startServer } from '../support/local-server.ts';
import type { LocalServer } from '../support/local-server.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { proxyTo } from '../support/proxy-to.ts';
import { sharedTemporal } from '../support/temporal.ts';
import { command, jsonOf } from './command.ts';

describe('doctor and its logins to Postgres:', () => {
  let database: TestDatabase;
  let service: LocalServer;

  before(async () => {
    database = await createDatabase('orders');
    service = await startServer((_request, response) => response.end('[]'));
  });
  after(async () => {
    service.close();
    await database.drop();
  });

  async function checksOf(env: Record<string, string>): Promise<Check[]> {
    const others = {
      ORDER_SAGA_URL: service.url,
      ORDER_SAGA_TOKEN: 'token',
      PAYMENT_URL: service.url,
      INVENTORY_URL: service.url,
      TEMPORAL_ADDRESS: (await sharedTemporal()).address,
    };
    return jsonOf(await command({ ...others, ...env }, ['doctor', '--json']))['checks'] as Check[];
  }

  const urlsAt = (port: number) => {
    const url = Object.assign(new URL(database.url), { port: String(port) }).href;
    return { DATABASE_URL: url, PAYMENT_DATABASE_URL: url, INVENTORY_DATABASE_URL: url };
  };

  const ofPostgres = (checks: readonly Check[]): string[] =>
    checks
      .filter(({ name, todo = '' }) => /Postgres|schema of|DATABASE_URL/.test(name + todo))
      .map(({ state, name, detail, todo }) => `${state} ${name}: ${detail} → ${todo ?? ''}`);

  it('it needs one for each database', async () => {
    await database.pool.query(`
      create role one login password 'p' connection limit 1;
      grant select on all tables in schema public to one`);
    const url = Object.assign(new URL(database.url), { username: 'one', password: 'p' }).href;

    const checks = await checksOf({ DATABASE_URL: url });

    assert.deepEqual(
      ofPostgres(checks).filter((line) => line.startsWith('fail')),
      [],
    );
    assert.equal(checks.find(({ name }) => name === 'schema of orders')?.state, 'ok');
  });

  it('it reports a timeout once, as a timeout, and runs the other checks', async () => {
    const proxy = await proxyTo(database.url);
    proxy.disturb('stall');

    const checks = await checksOf(urlsAt(proxy.port)).finally(proxy.close);

    const [line = '', ...others] = ofPostgres(checks);
    assert.match(line, /^fail Postgres: .*orders, payment, inventory: .* timed out .*overloaded/);
    assert.deepEqual(others, []);
    for (const other of ['API', 'payment', 'retention'])
      assert.equal(checks.find(({ name }) => name === other)?.state, 'ok', other);
  });

  it('it reports a server that is down once', async () => {
    const [line = '', ...others] = ofPostgres(await checksOf(urlsAt(await freePort())));

    assert.match(line, /^fail Postgres: .*ECONNREFUSED.*Check that Postgres is running/);
    assert.deepEqual(others, []);
  });

  it('it reports a missing DATABASE_URL once', async () => {
    const lines = ofPostgres(await checksOf({})).filter((line) => !line.includes('addresses'));

    assert.deepEqual(lines, [
      'warn Postgres: DATABASE_URL is not set, so the orders database is not checked → Set DATABASE_URL.',
    ]);
  });
});
