import assert from 'node:assert/strict';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { Agent, createServer as createHttpServer, request } from 'node:http';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { text as readText } from 'node:stream/consumers';
import { freePort } from '../../src/platform/http/free-port.ts';
import { COMPOSE_INVENTORY_TOKEN } from '../../src/platform/tokens/tokens.ts';
import { built } from '../support/build.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';
import { startProcess } from '../support/process.ts';
import { until } from '../support/until.ts';

/** Starts a built service as a child process. */
function start(name: 'payment' | 'inventory', env: Record<string, string>) {
  return startProcess(process.execPath, [`dist/services/${name}/server.js`], {
    env: { PATH: process.env['PATH'] ?? '', ...env },
  });
}

describe('service processes', () => {
  const databases: TestDatabase[] = [];
  const children: ChildProcess[] = [];

  const startOn = async (name: 'payment' | 'inventory', more: Record<string, string> = {}) => {
    const database = await createDatabase(name);
    databases.push(database);
    const port = await freePort();
    const prefix = name.toUpperCase();
    const service = start(name, {
      [`${prefix}_PORT`]: String(port),
      [`${prefix}_DATABASE_URL`]: database.url,
      ...more,
    });
    children.push(service.child);
    return { ...service, database, port, url: `http://127.0.0.1:${port}` };
  };
  const isReady = (url: string) => () =>
    fetch(`${url}/readyz`).then(
      ({ ok }) => ok,
      () => false,
    );

  before(async function () {
    this.timeout(180_000); // builds on a fresh machine
    await built();
  });
  after(async () => {
    for (const child of children) child.kill('SIGKILL');
    await Promise.all(databases.map(({ drop }) => drop()));
  });

  it('finish calls in flight and drop held calls on SIGTERM, even if it is sent twice', async () => {
    const { url, port, child, exitCode, database, output } = await startOn('payment', {
      FAULTS: 'on',
    });
    await until(isReady(url));
    const faults = [
      { operation: 'charge', orderId: 'held', fault: 'hold' },
      { operation: 'charge', orderId: 'late', fault: 'delay-after', delayMs: 600_000 },
    ];
    const headers = { 'content-type': 'application/json' };
    await fetch(`${url}/faults`, { method: 'PUT', headers, body: JSON.stringify(faults) });
    const held = charge(port, 'held').catch((error: unknown) => (error as Error).message);
    const late = charge(port, 'late');
    await until(async () => {
      const calls = (await (await fetch(`${url}/calls`)).json()) as { effect: boolean }[];
      return calls.length === 2 && calls.some(({ effect }) => effect);
    });

    child.kill('SIGTERM');
    child.kill('SIGTERM');

    assert.equal(await exitCode, 0, output());
    assert.deepEqual([await held, await late], ['socket hang up', 201]);
    const { rows } = await database.pool.query('select order_id from charges');
    assert.deepEqual(rows, [{ order_id: 'late' }]);
    assert.match(output(), /"operation":"charge","orderId":"late","effect":true,"status":201/);
  });

  it('have faults off by default, and require a token if one is set', async () => {
    const { url, child, exitCode } = await startOn('inventory', { INVENTORY_TOKEN: 'secret' });
    await until(isReady(url));
    const headers = { authorization: 'Bearer secret' };

    const withoutToken = await fetch(`${url}/faults`);
    const withToken = await fetch(`${url}/faults`, { headers });

    assert.deepEqual([withoutToken.status, withToken.status], [401, 404]);
    child.kill('SIGINT');
    assert.equal(await exitCode, 0);
  });

  it('take an approval without the token, notify the API even if it fails, and log no approval URL', async () => {
    const notifications: unknown[] = [];
    const api = createHttpServer((call, response) => {
      void readText(call).then((body) => {
        notifications.push([call.url, call.headers.authorization, body]);
        response.writeHead(503, { connection: 'close' }).end();
      });
    }).listen(0, '127.0.0.1');
    await once(api.unref(), 'listening');
    const { url, output } = await startOn('payment', {
      PAYMENT_TOKEN: 'secret',
      PAYMENT_PUBLIC_URL: 'https://pay.test/demo/',
      ORDER_SAGA_URL: `http://127.0.0.1:${(api.address() as AddressInfo).port}`,
      LOG_LEVEL: 'trace',
    });
    await until(isReady(url));
    const headers = { authorization: 'Bearer secret', 'content-type': 'application/json' };
    const order = { orderId: 'A', amount: 1, currency: 'JPY', paymentMethod: 'pm_requires_action' };
    await fetch(`${url}/charges`, {
      method: 'POST',
      headers: { ...headers, 'idempotency-key': 'k' },
      body: JSON.stringify(order),
    });
    const details = await fetch(`${url}/charges/k`, { headers });
    const { nextAction } = (await details.json()) as { nextAction: { url: string } };
    const [, token] =
      /^https:\/\/pay\.test\/demo\/approvals\/([\w-]{32})$/.exec(nextAction.url) ?? [];
    assert.ok(token, nextAction.url);

    const approval = await fetch(`${url}/approvals/${token}`, {
      method: 'POST',
      headers: { origin: 'https://pay.test' },
      body: new URLSearchParams({ result: 'approve' }),
    });

    assert.match(await approval.text(), /Payment approved/);
    assert.deepEqual(notifications, [
      ['/payment-notifications', 'Bearer secret', '{"orderId":"A"}'],
    ]);
    await until(() => output().includes('the API rejected a payment notification'));
    assert.ok(!output().includes(token));
    api.close();
  });

  it('do not serve the inventory to other hosts without a token', async () => {
    for (const env of [{ HOST: '0.0.0.0' }, { HOST: '::', FAULTS: 'on' }]) {
      const { exitCode, output } = await startOn('inventory', env);

      assert.equal(await exitCode, 1);
      assert.match(output(), /INVENTORY_TOKEN must be set .*HOST=/);
    }
  });

  it('take Compose’s default token only directly, and another through a proxy too', async () => {
    for (const [token, expected] of [
      [COMPOSE_INVENTORY_TOKEN, 401],
      ['secret', 200],
    ] as const) {
      const { url } = await startOn('inventory', { INVENTORY_TOKEN: token });
      await until(isReady(url));
      const headers = { authorization: `Bearer ${token}` };

      const direct = await fetch(`${url}/calls`, { headers });
      const proxied = await fetch(`${url}/calls`, { headers: { ...headers, via: '1.1 proxy' } });

      assert.deepEqual([direct.status, proxied.status], [200, expected]);
    }
  });

  it('warn if other hosts can reach the payment service and no token is set', async () => {
    const shared = { HOST: '0.0.0.0' };
    const open = await startOn('payment', shared);
    const closed = await startOn('inventory', { ...shared, INVENTORY_TOKEN: 'secret' });

    // This is logged after the warning, if there is one.
    await until(() => [open, closed].every(({ output }) => output().includes('listening')));

    assert.match(open.output(), /"level":40,.*set PAYMENT_TOKEN/);
    assert.doesNotMatch(closed.output(), /"level":40,/);
  });

  it('name the variable to set when the port is in use, or when the database is not given', async () => {
    const taken = createServer().listen(0, '127.0.0.1');
    await once(taken, 'listening');
    const { port } = taken.address() as AddressInfo;

    const inUse = await startOn('payment', { PAYMENT_PORT: String(port) });
    const noDatabase = start('payment', {});
    children.push(noDatabase.child);
    const exits = await Promise.all([inUse.exitCode, noDatabase.exitCode]);
    taken.close();

    assert.deepEqual(exits, [1, 1]);
    assert.match(inUse.output(), /is in use: set PAYMENT_PORT to a free port\./);
    assert.match(noDatabase.output(), /PAYMENT_DATABASE_URL must be set/);
    assert.doesNotMatch(noDatabase.output(), /\n +at /);
  });
});

/** Charges over a keep-alive connection. */
function charge(port: number, orderId: string): Promise<number | undefined> {
  return new Promise((resolve, reject) => {
    const call = request(
      {
        host: '127.0.0.1',
        port,
        path: '/charges',
        method: 'POST',
        agent: new Agent({ keepAlive: true }),
        headers: { 'content-type': 'application/json', 'idempotency-key': orderId },
      },
      (response) => {
        response.resume().on('end', () => resolve(response.statusCode));
      },
    );
    call.on('error', reject);
    call.end(JSON.stringify({ orderId, amount: 1, currency: 'JPY', paymentMethod: 'pm_ok' }));
  });
}
