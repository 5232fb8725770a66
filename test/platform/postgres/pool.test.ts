import assert from 'node:assert/strict';
import { once } from 'node:events';
import { rm, writeFile } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { mock } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { temporaryFolder } from '../../support/cleanup.ts';
import { freePort } from '../../../src/platform/http/free-port.ts';
import { createPool, isDatabaseUnavailable } from '../../../src/platform/postgres/pool.ts';
import { Overloaded } from '../../../src/saga/postgres/index.ts';
import { createDatabase } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';
import { until } from '../../support/until.ts';

describe('a pool of connections', () => {
  let database: TestDatabase;

  before(async () => {
    database = await createDatabase('orders');
  });
  after(() => database.drop());

  const poolOn = (connectionString: string, max = 1) =>
    createPool({
      connectionString,
      max,
      maxWaiting: 2,
      applicationName: 'order-saga test',
      onIdleError: () => undefined,
    });

  for (const [search, jit] of [
    ['', 'off'],
    ['&options=-cjit%3Don', 'on'],
  ] as const) {
    it(`has JIT ${jit} if the URL ${search ? 'asks' : 'does not ask'} for it`, async () => {
      const pool = poolOn(database.url + search);

      const { rows } = await pool.query('show jit').finally(() => pool.end());

      assert.deepEqual(rows, [{ jit }]);
    });
  }

  it('limits a statement to ten seconds, and to a minute in a test’s own pool', async () => {
    const pool = poolOn(database.url);

    const product = await pool.query('show statement_timeout').finally(() => pool.end());
    const test = await database.pool.query('show statement_timeout');

    assert.deepEqual(product.rows, [{ statement_timeout: '10s' }]);
    assert.deepEqual(test.rows, [{ statement_timeout: '1min' }]);
  });

  it('keeps a connection through a quiet minute', async () => {
    const pool = poolOn(database.url);
    const client = await pool.connect();
    mock.timers.enable({ apis: ['setTimeout'] });
    try {
      client.release();
      mock.timers.tick(60_000);

      assert.equal(pool.idleCount, 1);
    } finally {
      mock.timers.reset();
      await pool.end();
    }
  });

  it('rejects callers at once when its queue is full, and serves the others', async () => {
    const pool = poolOn(database.url);

    const [query, connection] = [pool.query('select 1 as one'), pool.connect()];
    const third = pool.query('select 3 as one');
    const results = await Promise.allSettled([pool.query('select'), pool.connect()]);
    const client = await connection;
    client.release();

    assert.deepEqual((await query).rows, [{ one: 1 }]);
    assert.deepEqual((await third).rows, [{ one: 3 }]);
    for (const result of results) {
      assert.ok(result.status === 'rejected' && result.reason instanceof Overloaded);
    }
    await pool.end();
  });

  it('reports the database as down, not busy, if no connection is released', async () => {
    const pool = poolOn(database.url);
    await pool.query('select');
    const held = await pool.connect();
    // A timer can fire a fraction of a millisecond early, and the check below needs five full seconds.
    await sleep(2);

    // When this query times out, no connection has been released for five seconds.
    const timedOut = await pool.query('select').catch((error: unknown) => error);

    held.release();
    assert.ok(!(timedOut instanceof Overloaded));
    assert.ok(isDatabaseUnavailable(timedOut));
    await pool.query('select');
    await pool.end();
  });

  it('reports the database as busy if a new connection times out while others are released', async () => {
    const { hostname, port } = new URL(database.url);
    let opened = 0;
    const server = createServer((socket) => {
      opened += 1;
      // Only the first connection is forwarded. Later ones get no response.
      if (opened === 1) socket.pipe(connect(Number(port), hostname)).pipe(socket);
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const url = new URL(database.url);
    url.host = `127.0.0.1:${(server.address() as AddressInfo).port}`;
    const pool = poolOn(url.href, 2);
    const held = await pool.connect();

    let error: unknown;
    const ended = pool.query('select').catch((reason: unknown) => (error = reason));
    await until(() => opened === 2);
    held.release();
    while (error === undefined) {
      await pool.query('select');
      await sleep(50);
    }

    await ended;
    await pool.end();
    server.close();
    assert.ok(error instanceof Overloaded);
  });

  it('reports overload if the process was too busy to read the database’s response', async () => {
    const pool = createPool({
      connectionString: database.url,
      max: 1,
      connectTimeoutMs: 50,
      applicationName: 'order-saga test',
      onIdleError: () => undefined,
    });

    const first = pool.query('select').catch((error: unknown) => error);
    const second = pool.query('select').catch((error: unknown) => error);
    const until = performance.now() + 500;
    while (performance.now() < until);

    assert.deepEqual(
      [await first, await second].map((error) => error instanceof Overloaded),
      [true, true],
    );
    await pool.end();
  });

  it('reports the database as down, whatever keeps a connection from opening', async () => {
    // This server accepts the TLS request, and then sends garbage.
    const server = createServer((socket) => {
      socket.on('error', () => undefined);
      socket.once('data', () => {
        socket.write('S');
        socket.once('data', () => socket.write('something else'));
      });
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const untrusted = new URL(database.url);
    untrusted.port = String((server.address() as AddressInfo).port);
    untrusted.search = '?sslmode=verify-full';
    const unreadable = new URL(database.url);
    unreadable.search = '?sslmode=verify-full&sslrootcert=/';

    for (const { href } of [untrusted, unreadable]) {
      const pool = poolOn(href);
      await assert.rejects(pool.query('select'), isDatabaseUnavailable);
      await pool.end();
    }
    server.close();
  });

  it('reports a deleted certificate file to a waiting caller, and recovers when it is back', async () => {
    const folder = temporaryFolder('pool');
    const certificate = join(folder, 'root.crt');
    await writeFile(certificate, '');
    const url = new URL(database.url);
    // Read at each new connection, used or not.
    url.search = `?sslmode=disable&sslrootcert=${certificate}`;
    const pool = poolOn(url.href);
    const all = await Promise.all(Array.from({ length: pool.options.max }, () => pool.connect()));
    await rm(certificate);

    const waiting = pool.query('select');
    for (const client of all) client.release(true);

    await assert.rejects(
      waiting,
      (error) => isDatabaseUnavailable(error) && String(error).includes(certificate),
    );
    await writeFile(certificate, '');
    assert.equal((await pool.query('select')).rowCount, 1);
    await pool.end();
    await rm(folder, { recursive: true });
  });

  it('never reports a database that is down as busy', async () => {
    const down = new URL(database.url);
    down.port = String(await freePort());
    const pool = poolOn(down.href);
    await assert.rejects(pool.query('select'));

    const results = await Promise.allSettled(
      Array.from({ length: 10 }, () => pool.query('select')),
    );

    for (const result of results) {
      assert.ok(result.status === 'rejected' && isDatabaseUnavailable(result.reason));
    }
    await pool.end();
  });
});
