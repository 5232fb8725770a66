import type pg from 'pg';
import { isTransientPgError } from './errors.ts';

const ignore = (): void => undefined;

/**
 * Runs `work` on one connection of a pool. After an error it closes the connection, which rolls back, unless
 * `cleanUp` returns true.
 *
 * A lost connection fails its query, and would also end a process that has no listener. The loss may arrive in the same
 * packet as the login, so the listener is added in the pool's callback, before any promise resumes.
 */
export async function borrow<T>(
  pool: pg.Pool,
  work: (client: pg.PoolClient) => Promise<T>,
  cleanUp?: (client: pg.PoolClient, error: unknown) => Promise<boolean>,
): Promise<T> {
  const client = await new Promise<pg.PoolClient>((resolve, reject) => {
    pool.connect((error, connected) => {
      if (connected === undefined) reject(error ?? new Error('The pool gave no connection.'));
      else resolve(connected.on('error', ignore));
    });
  });
  try {
    const result = await work(client);
    client.off('error', ignore).release();
    return result;
  } catch (error) {
    if (await cleanUp?.(client, error)) client.off('error', ignore).release();
    else client.release(true);
    throw error;
  }
}

/**
 * Each statement must see what the last holder of a lock has committed, whatever the database's default isolation is.
 * A frozen process must not keep its locks.
 */
const BEGIN =
  'begin isolation level read committed; set local idle_in_transaction_session_timeout = 5000';

/**
 * Runs `work` in one read-committed transaction. It commits if `work` resolves, and rolls back if it throws.
 *
 * @param work must await its queries, and must not call other services. Postgres ends the transaction after 5 idle
 *   seconds. It must not swallow a query's error either, because Postgres then turns the commit into a rollback.
 * @throws what `work` or Postgres threw. If the connection is lost during the commit, the outcome is unknown.
 * @example
 * const result = await inTransaction(pool, (tx) => ledger.compensateOnce(tx, call));
 */
export function inTransaction<T>(
  pool: pg.Pool,
  work: (tx: pg.PoolClient) => Promise<T>,
): Promise<T> {
  const transact = async (tx: pg.PoolClient): Promise<T> => {
    await tx.query(BEGIN);
    const result = await work(tx);
    await commit(tx);
    return result;
  };
  return borrow(pool, transact, rollBack);
}

/** @throws Error after a failed query, for which Postgres turns the commit into a rollback and reports no error. */
export async function commit(tx: pg.ClientBase): Promise<void> {
  const { command } = await tx.query('commit');
  if (command === 'ROLLBACK')
    throw new Error('Nothing was committed, because a query in the transaction had failed.');
}

/** @returns whether the connection can be reused. One that hangs, or leads to a standby, would fail the next call too. */
async function rollBack(tx: pg.PoolClient, error: unknown): Promise<boolean> {
  if (isTransientPgError(error)) return false;
  return tx.query('rollback').then(
    () => true,
    () => false,
  );
}
