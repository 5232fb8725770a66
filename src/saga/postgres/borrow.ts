import type pg from 'pg';

const ignore = (): void => undefined;

/**
 * Runs `work` on one connection of a pool. After an error it closes the connection, which rolls back.
 *
 * A lost connection fails its query, and would also end a process that has no listener. The loss may arrive in the same
 * packet as the login, so the listener is added in the pool's callback, before any promise resumes.
 */
export async function borrow<T>(
  pool: pg.Pool,
  work: (client: pg.PoolClient) => Promise<T>,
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
    client.release(true);
    throw error;
  }
}

/**
 * Each statement must see what the last holder of a lock has committed, whatever the database's default isolation is.
 * A frozen process must not keep its locks.
 */
export const BEGIN =
  'begin isolation level read committed; set local idle_in_transaction_session_timeout = 5000';

export function inTransaction<T>(
  pool: pg.Pool,
  work: (tx: pg.ClientBase) => Promise<T>,
): Promise<T> {
  return borrow(pool, async (tx) => {
    await tx.query(BEGIN);
    const result = await work(tx);
    await tx.query('commit');
    return result;
  });
}
