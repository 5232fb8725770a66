import type pg from 'pg';
import { migratorOf } from '../../src/saga/internal/index.ts';
import { inTransaction } from '../../src/saga/postgres/index.ts';

/** Empties the orders' database, and migrates it only up to this version. */
export async function downgrade(pool: pg.Pool, version: string): Promise<void> {
  const folder = new URL('../../migrations/orders', import.meta.url);
  await inTransaction(pool, async (tx) => {
    await tx.query('drop schema public cascade; create schema public');
    await tx.query(
      `create table schema_versions (version bigint primary key, name text, md5 text, run_at timestamptz)`,
    );
    await migratorOf(tx, { folder, table: 'schema_versions' }).migrate(version);
  });
}
