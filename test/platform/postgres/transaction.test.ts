import assert from 'node:assert/strict';
import { isDatabaseUnavailable } from '../../../src/platform/postgres/pool.js';
import { inTransaction } from '../../../src/platform/postgres/transaction.js';
import { createDatabase } from '../../support/postgres.js';
import type { TestDatabase } from '../../support/postgres.js';

describe('a transaction whose process stands still', () => {
  let database: TestDatabase;

  before(async () => {
    database = await createDatabase('inventory');
  });
  after(() => database.drop());

  it('gives its locks up before those who wait for them do', async () => {
    let isFree = false;

    const standing = inTransaction(database.pool, async (client) => {
      await client.query('lock table stock');
      await database.pool.query('select from stock');
      isFree = true;
    });

    await assert.rejects(standing, isDatabaseUnavailable);
    assert.ok(isFree);
  });

  it('is to be tried again when the process goes on', async () => {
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
