import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { migrate } from '../../src/platform/postgres/migrate.ts';
import { downgrade } from '../support/older-schema.ts';
import { createDatabase } from '../support/postgres.ts';
import type { TestDatabase } from '../support/postgres.ts';

const SCHEMA_OF_0_9_0 = '37';

describe('a role that was granted the tables of the orders on 0.9.0', () => {
  let database: TestDatabase;

  before(async () => void (database = await createDatabase('orders')));
  after(() => database.drop());

  it('may use each table that a later migration adds', async () => {
    const { pool, url } = database;
    const role = `shop_${randomUUID().slice(0, 8)}`;
    await downgrade(pool, SCHEMA_OF_0_9_0);
    await pool.query(`create role ${role}; grant all on all tables in schema public to ${role}`);

    await migrate('orders', url);

    const { rows } = await pool.query(
      `select tablename from pg_tables
       where schemaname = 'public' and not has_table_privilege($1, schemaname || '.' || tablename, 'insert')`,
      [role],
    );
    assert.deepEqual(rows, []);
  });
});
