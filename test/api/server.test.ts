import assert from 'node:assert/strict';
import { freePort } from '../../src/platform/http/free-port.ts';
import { createClientStore } from '../../src/platform/tokens/client-store.ts';
import { built } from '../support/build.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { startProcess } from '../support/process.ts';
import { isUp } from '../support/wire.ts';

describe('an API process without API_KEYS', () => {
  let database: TestDatabase;

  before(async function () {
    this.timeout(180_000); // builds on a fresh machine
    await built();
    database = await createDatabase('orders');
  });
  after(() => database.drop());

  /** Starts the API on a database. Temporal is down throughout, which does not matter here. */
  async function start(databaseUrl: string) {
    const [port, nowhere] = [await freePort(), await freePort()];
    const api = startProcess(process.execPath, ['dist/api/server.js'], {
      env: {
        PATH: process.env['PATH'] ?? '',
        PORT: String(port),
        DATABASE_URL: databaseUrl,
        TEMPORAL_ADDRESS: `127.0.0.1:${nowhere}`,
        PAYMENT_URL: `http://127.0.0.1:${nowhere}`,
      },
    });
    return { ...api, url: `http://127.0.0.1:${port}` };
  }
  const read = async (url: string): Promise<unknown> => {
    const headers = { authorization: 'Bearer some-token' };
    const response = await fetch(`${url}/orders/ORD-0123456789abcdef0123456789abcdef`, { headers });
    const { type } = (await response.json()) as { type: string };
    return [response.status, type];
  };

  it('fails with advice if Postgres has no tenant either', async () => {
    const api = await start(database.url);

    assert.equal(await api.exitCode, 1);
    assert.match(api.output(), /API_KEYS must be set.*order-saga clients add/);
    assert.doesNotMatch(api.output(), /\n +at /);
  });

  it('starts if Postgres has a tenant or is down, and rejects an unknown token', async () => {
    const tenant = { kind: 'tenant', name: 'acme' } as const;
    await createClientStore(database.pool).add(tenant, 'a'.repeat(64));
    const down = new URL(database.url);
    down.port = String(await freePort());
    const [api, blind] = [await start(database.url), await start(down.href)];
    try {
      await api.waitUntil(() => isUp(`${api.url}/healthz`));
      await blind.waitUntil(() => isUp(`${blind.url}/healthz`));

      assert.deepEqual(await read(api.url), [401, '/problems/unauthorized']);
      assert.deepEqual(await read(blind.url), [503, '/problems/store-unavailable']);
    } finally {
      await Promise.all([api.stop('SIGKILL'), blind.stop('SIGKILL')]);
    }
  });
});
