import type pg from 'pg';
import { isDatabaseUnavailable } from './pool.js';

/**
 * 5 s between two statements, which follow each other at once. A process that is frozen, or lost with its machine,
 * keeps its locks for as long; those who wait for them give up after ten.
 */
const IDLE_TIMEOUT_MS = 5_000;

/**
 * Runs `work` in one transaction: all of it is committed, or nothing when it throws.
 *
 * No network call but to this database may be made inside: a transaction that waits for somebody else's
 * answer holds its locks for as long.
 */
export async function inTransaction<T>(
  pool: pg.Pool,
  work: (client: pg.PoolClient) => Promise<T>,
): Promise<T> {
  const client = await pool.connect();
  let isUnfit = false;
  try {
    await client.query(
      `begin isolation level read committed; set local idle_in_transaction_session_timeout = ${IDLE_TIMEOUT_MS}`,
    );
    const result = await work(client);
    await client.query('commit');
    return result;
  } catch (error) {
    // A session with a standby, or one that began read-only, fails the next call as well. Its end rolls back, too.
    isUnfit = isDatabaseUnavailable(error);
    if (!isUnfit) await client.query('rollback').catch(() => (isUnfit = true));
    throw error;
  } finally {
    client.release(isUnfit);
  }
}
