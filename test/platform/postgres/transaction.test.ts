import assert from 'node:assert/strict';
import { createPool, isDatabaseUnavailable } from '../../../src/platform/postgres/pool.ts';
import { inTransaction } from '../../../src/saga/postgres/index.ts';
import { createDatabase } from '../../support/postgres.ts';
import type { TestDatabase } from '../../support/postgres.ts';

describe('a transaction whose process is frozen', () => {
  let database: TestDatabase;

  before(async () => {
    database = await createDatabase('inventory');
  });
  after(() => database.drop());

  it('loses its locks before the statements that wait for them time out', async () => {
    let isFree = false;

    const frozen = inTransaction(database.pool, async (client) => {
      await client.query('lock table stock');
      await database.pool.query('select from stock');
      isFree = true;
    });

    await assert.rejects(frozen, isDatabaseUnavailable);
    assert.ok(isFree);
  });

  it('fails with a retryable error when the process resumes', async () => {
    const late = inTransaction(database.pool, async (client) => {
      await client.query('set local idle_in_transaction_session_timeout = 1');
      for (;;) {
        const until = performance.now() + 100;
        while (performance.now() < until);
        await client.query('select');
      }
    });

    await assert.rejects(late, isDatabaseUnavailable);
  });
});

describe('a transaction that fails', () => {
  let database: TestDatabase;

  before(async () => {
    database = await createDatabase('inventory');
  });
  after(() => database.drop());

  for (const [cause, code, isReused] of [
    ['a rejection', 'P0001', true],
    ['a read-only session', '25006', false],
  ] as const) {
    it(`rolls back after ${cause}, and ${isReused ? 'reuses' : 'closes'} its connection`, async () => {
      const pool = createPool({
        connectionString: database.url,
        max: 1,
        applicationName: 'order-saga test',
        onIdleError: () => undefined,
      });
      const look = async () => {
        const sql = `select pg_backend_pid() as pid, to_regclass('written') as written`;
        return (await pool.query<{ pid: number; written: string | null }>(sql)).rows[0]!;
      };
      const first = await look();

      const failing = inTransaction(pool, async (tx) => {
        await tx.query('create table written ()');
        await tx.query(`do $$ begin raise sqlstate '${code}'; end $$`);
      });

      await assert.rejects(failing, { code });
      const { pid, written } = await look();
      await pool.end();
      assert.deepEqual([written, pid === first.pid], [null, isReused]);
    });
  }
});
