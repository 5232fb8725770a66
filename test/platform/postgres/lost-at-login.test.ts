import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import pg from 'pg';
import { isDatabaseUnavailable } from '../../../src/platform/postgres/pool.ts';
import { migrate } from '../../../src/saga/postgres/index.ts';
import { openPool } from '../../support/postgres.ts';

function message(type: string, body: string): Buffer {
  const bytes = Buffer.from(`${type}0000${body}`);
  bytes.writeInt32BE(bytes.length - 1, 1);
  return bytes;
}

/** AuthenticationOk, ReadyForQuery and a fatal error, in one packet. */
const PACKET = Buffer.concat([
  message('R', '\0\0\0\0'),
  message('Z', 'I'),
  message('E', 'SFATAL\0C57P01\0Mterminating connection\0\0'),
]);

describe('a connection that Postgres ends in the packet of its login', () => {
  const server = createServer((socket) => socket.once('data', () => socket.end(PACKET)));
  let connectionString: string;

  before(async () => {
    await once(server.listen(0, '127.0.0.1'), 'listening');
    connectionString = `postgres://any@127.0.0.1:${(server.address() as AddressInfo).port}/any`;
  });
  after(() => void server.close());

  it('fails the query of the app’s pool, and not the process', async () => {
    const pool = openPool(connectionString);

    await assert.rejects(pool.query('select 1'), isDatabaseUnavailable);

    await pool.end();
  });

  it('fails the library’s call on a plain pool, and not the process', async () => {
    const pool = new pg.Pool({ connectionString });

    await assert.rejects(migrate(pool), /connection error/);

    await pool.end();
  });
});
