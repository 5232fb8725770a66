/** A database on a full disk still serves reads, and even the writes that fit into its pages. */
import { randomUUID } from 'node:crypto';
import type pg from 'pg';
import { reasonOf } from '../../util/reason-of.ts';
import { fail, ok, warn } from './check.ts';
import type { Result } from './check.ts';
import { isTimeout } from './timeouts.ts';

/** About 300 kB. */
const ROWS = 8_000;

/** `insufficient_privilege` and `read_only_sql_transaction`. */
const NOT_ALLOWED: readonly unknown[] = ['42501', '25006'];

const NOT_CHECKED = warn(
  'not checked, because this role may not write here',
  'Run doctor with the URL that the app uses, or check the free space of Postgres yourself.',
);

/** A role that writes rows but may not create tables uses a temporary one. Some hosts keep those on another disk. */
const RIGHTS = `
  select has_schema_privilege(current_schema(), 'create') as "mayCreate", exists (
    select from pg_tables where schemaname = current_schema()
      and has_table_privilege(format('%I.%I', schemaname, tablename), 'insert')) as "mayInsert"`;

/** Fills a new table, which needs new space, and rolls that back, which deletes its file. */
export async function probeWrite(client: pg.ClientBase): Promise<Result> {
  const [rights] = (await client.query<{ mayCreate: boolean; mayInsert: boolean }>(RIGHTS)).rows;
  if (!rights?.mayCreate && !rights?.mayInsert) return NOT_CHECKED;
  // With one name, a second doctor would wait for the first.
  const table = `order_saga_doctor_${randomUUID().replaceAll('-', '')}`;
  try {
    await client.query(`
      begin;
      set local temp_tablespaces = '';
      create ${rights.mayCreate ? '' : 'temporary'} table ${table} as select generate_series(1, ${ROWS})`);
    return ok('a write that needs new space works');
  } catch (error) {
    if (isTimeout(error)) throw error;
    if (NOT_ALLOWED.includes((error as pg.DatabaseError).code)) return NOT_CHECKED;
    return fail(
      `a write that needs new space fails: ${reasonOf(error)}`,
      'Free some space on the disk of Postgres, or enlarge it. Until then, requests can get 503.',
    );
  } finally {
    // A lost connection has rolled back by itself.
    await client.query('rollback').catch(() => undefined);
  }
}
