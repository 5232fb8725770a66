import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Server } from 'node:net';
import { TLSSocket } from 'node:tls';
import { migrate } from '../../../src/platform/postgres/migrate.js';
import { createDatabase, openPool } from '../../support/postgres.js';
import type { TestDatabase } from '../../support/postgres.js';

describe('a URL with which psql connects', () => {
  let database: TestDatabase;
  let server: Server;
  let plain: string;
  let secured: string;

  async function select(url: string): Promise<void> {
    const pool = openPool(url);
    await pool.query('select 1').finally(() => pool.end());
  }

  before(async () => {
    database = await createDatabase('payment');
    const url = new URL(database.url);
    url.search = '';
    plain = url.href;
    const target = { host: url.hostname, port: Number(url.port) };
    const args = 'req -x509 -newkey rsa:2048 -nodes -subj /CN=db.example -keyout -'.split(' ');
    const pem = execFileSync('openssl', args, { stdio: ['ignore', 'pipe', 'ignore'] });
    // Adds TLS with a self-signed certificate to the test server.
    server = createServer((socket) => {
      socket.once('data', () => {
        socket.write('S');
        const tls = new TLSSocket(socket, { isServer: true, key: pem, cert: pem });
        const upstream = connect(target).on('error', () => tls.destroy());
        tls.on('error', () => undefined).on('close', () => upstream.destroy());
        tls.pipe(upstream).pipe(tls);
      });
    });
    await once(server.listen(0, '127.0.0.1'), 'listening');
    url.port = String((server.address() as AddressInfo).port);
    secured = url.href;
  });
  after(async () => {
    server.close();
    await database.drop();
  });

  for (const mode of ['prefer', 'require', 'verify-ca']) {
    it(`stays strict with sslmode=${mode}, and the error says how to get psql’s behaviour`, async () => {
      const advice = /self-signed certificate.*sslrootcert=.*uselibpqcompat=true/;

      await assert.rejects(select(`${secured}?sslmode=${mode}`), advice);
      await assert.rejects(migrate('payment', `${secured}?sslmode=${mode}`), advice);
    });
  }

  it('connects as the error says', async () => {
    await assert.doesNotReject(select(`${secured}?sslmode=require&uselibpqcompat=true`));
  });

  it('does not fall back on plain text with sslmode=prefer, and says so', async () => {
    await assert.rejects(select(`${plain}?sslmode=prefer`), /set sslmode=disable/);
  });
});
