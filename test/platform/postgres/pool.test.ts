import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePort } from '../../../src/platform/http/free-port.js';
import { createPool, isDatabaseUnavailable } from '../../../src/platform/postgres/pool.js';
import { Overloaded } from '../../../src/saga/postgres/index.js';
import { createDatabase } from '../../support/postgres.js';
import type { TestDatabase } from '../../support/postgres.js';
import { until } from '../../support/until.js';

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

  it('turns those away at once for whom there is no room, and serves all others', async () => {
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

  it('says that the database is away, not busy, where no connection comes back', async () => {
    const pool = poolOn(database.url);
    await pool.query('select');
    const held = await pool.connect();
    // Timers may come a fraction of a millisecond early, and it is three seconds that count below.
    await sleep(2);

    // No connection has come back for three seconds when this one gives up: so this is not "busy".
    const waitedInVain = await pool.query('select').catch((error: unknown) => error);

    held.release();
    assert.ok(!(waitedInVain instanceof Overloaded));
    assert.ok(isDatabaseUnavailable(waitedInVain));
    await pool.query('select');
    await pool.end();
  });

  it('takes a database for busy where a new connection does not open while others come back', async () => {
    const { hostname, port } = new URL(database.url);
    let opened = 0;
    const door = createServer((socket) => {
      opened += 1;
      // The first connection is let through; whoever comes after it is never answered.
      if (opened === 1) socket.pipe(connect(Number(port), hostname)).pipe(socket);
    });
    await once(door.listen(0, '127.0.0.1'), 'listening');
    const url = new URL(database.url);
    url.host = `127.0.0.1:${(door.address() as AddressInfo).port}`;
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
    door.close();
    assert.ok(error instanceof Overloaded);
  });

  it('takes no database for away that it had no time to hear', async () => {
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

  it('says that the database is away, whatever keeps a connection from opening', async () => {
    // It agrees to speak TLS, and does not.
    const door = createServer((socket) => {
      socket.on('error', () => undefined);
      socket.once('data', () => {
        socket.write('S');
        socket.once('data', () => socket.write('something else'));
      });
    });
    await once(door.listen(0, '127.0.0.1'), 'listening');
    const untrusted = new URL(database.url);
    untrusted.port = String((door.address() as AddressInfo).port);
    untrusted.search = '?sslmode=verify-full';
    const unreadable = new URL(database.url);
    unreadable.search = '?sslmode=verify-full&sslrootcert=/';

    for (const { href } of [untrusted, unreadable]) {
      const pool = poolOn(href);
      await assert.rejects(pool.query('select'), isDatabaseUnavailable);
      await pool.end();
    }
    door.close();
  });

  it('tells who waits of a certificate file that has gone meanwhile, and goes on when it is back', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'order-saga-pool-'));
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

  it('never takes a database that is away for busy', async () => {
    const away = new URL(database.url);
    away.port = String(await freePort());
    const pool = poolOn(away.href);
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
