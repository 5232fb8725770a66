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
