import assert from 'node:assert/strict';
import type pg from 'pg';

/** Locks the order's row until `act` ends. */
export async function whileRowIsLocked<T>(
  pool: pg.Pool,
  orderId: string,
  act: () => Promise<T>,
): Promise<T> {
  const connection = await pool.connect();
  try {
    await connection.query('begin');
    const { rowCount } = await connection.query(
      'select from orders where order_id = $1 for update',
      [orderId],
    );
    assert.equal(rowCount, 1, 'the order has a row');
    return await act();
  } finally {
    await connection.query('rollback');
    connection.release();
  }
}
