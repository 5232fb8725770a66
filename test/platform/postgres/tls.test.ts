import assert from 'node:assert/strict';
import { migrate } from '../../../src/platform/postgres/migrate.ts';
import { startTlsProxy } from '../../support/postgres-tls.ts';
import { createDatabase, openPool } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';

describe('a URL with which psql connects', () => {
  let database: TestDatabase;
  let proxy: Awaited<ReturnType<typeof startTlsProxy>>;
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
    proxy = await startTlsProxy(plain);
    secured = proxy.url;
  });
  after(async () => {
    proxy.stop();
    await database.drop();
  });

  for (const mode of ['prefer', 'require', 'verify-ca']) {
    it(`stays strict with sslmode=${mode}, and the error says how to get psql’s behaviour`, async () => {
      const advice = /self-signed certificate.*sslrootcert=.*uselibpqcompat=true/;

      await assert.rejects(select(`${secured}?sslmode=${mode}`), advice);
      await assert.rejects(migrate('payment', `${secured}?sslmode=${mode}`), advice);
    });
  }

  for (const more of [
    '',
    '#1',
    '&application_name=shop#1',
    '&sslmode=verify-full',
    '&sslmode=require&uselibpqcompat=true',
  ]) {
    it(`verifies the server with sslrootcert=system${more}`, async () => {
      await assert.rejects(
        select(`${secured}?sslrootcert=system${more}`),
        /self-signed certificate/,
      );
    });
  }

  it('names the conflict of sslrootcert=system and sslmode=disable', async () => {
    await assert.rejects(select(`${plain}?sslmode=disable&sslrootcert=system`), /Remove one/);
  });

  it('connects as the error says', async () => {
    await assert.doesNotReject(select(`${secured}?sslmode=require&uselibpqcompat=true`));
  });

  it('does not fall back on plain text with sslmode=prefer, and says so', async () => {
    await assert.rejects(select(`${plain}?sslmode=prefer`), /set sslmode=disable/);
  });
});
