import assert from 'node:assert/strict';
import { chmod, rm } from 'node:fs/promises';
import { join } from 'node:path';
import pg from 'pg';
import { startPostgres } from '../../../src/launcher/postgres/server.ts';
import { freePort } from '../../../src/platform/http/free-port.ts';
import { migrate } from '../../../src/platform/postgres/migrate.ts';
import { migratorOf } from '../../../src/saga/internal/index.ts';
import { temporaryFolder } from '../../support/cleanup.ts';
import { until } from '../../support/until.ts';

const SCRIPTS = {
  folder: new URL('../../../migrations/orders', import.meta.url),
  table: 'schema_versions',
};

/** It leaves the catalogs alone, and pauses after each page, so one run lasts minutes. */
const SLOW_AUTOVACUUM = [
  'autovacuum_naptime=1',
  'autovacuum_vacuum_threshold=5000',
  'autovacuum_vacuum_insert_threshold=-1',
  'autovacuum_analyze_threshold=1000000',
  'autovacuum_vacuum_cost_limit=1',
  'autovacuum_vacuum_cost_delay=100',
];

describe('a migration beside autovacuum', () => {
  it('displaces it from a table that a script locks in short tries', async () => {
    const dataDir = temporaryFolder('autovacuum');
    await chmod(dataDir, 0o755);
    const server = await startPostgres({
      dataDir,
      port: await freePort(),
      logFile: join(dataDir, 'postgres.log'),
      say: () => undefined,
      settings: [...SLOW_AUTOVACUUM, 'fsync=off'],
    });
    const url = server.url('postgres');
    const client = new pg.Client(url);
    try {
      await client.connect();
      await migratorOf(client, SCRIPTS).migrate('31');
      await client.query(`
        insert into held_resolves select n, n, to_jsonb(repeat('x', 1000)) from generate_series(1, 10000) n;
        delete from held_resolves;
        select pg_stat_force_next_flush()`);
      const vacuums = `select from pg_stat_progress_vacuum where relid = 'held_resolves'::regclass`;
      await until(async () => (await client.query(vacuums)).rowCount === 1);

      const [first] = await migrate('orders', url);

      assert.equal(first, 32);
    } finally {
      await client.end();
      await server.stop();
      await rm(server.folder, { recursive: true });
    }
  });
});
