import type pg from 'pg';
import { createOrderReader } from '../../orders/store/orders.ts';
import type { OrderReader } from '../../orders/store/orders.ts';
import { limitsOf } from '../../platform/config.ts';
import type { Config } from '../../platform/config.ts';
import { commandPool } from '../../platform/postgres/pool.ts';
import { TIMEOUT_MS } from './api-checks.ts';
import { warn } from './check.ts';

export const NO_DATABASE = warn('DATABASE_URL is not set: not checked', 'Set DATABASE_URL.');

/** Reads the orders database through a pool that ends afterwards. @throws Error if DATABASE_URL is not set. */
export async function readOrders<T>(
  config: Config,
  read: (reader: OrderReader, pool: pg.Pool) => Promise<T>,
): Promise<T> {
  if (config.databaseUrl === undefined) throw new Error('DATABASE_URL is not set.');
  const pool = commandPool('doctor', config.databaseUrl, { connectTimeoutMs: TIMEOUT_MS });
  try {
    return await read(createOrderReader(pool, limitsOf(config)), pool);
  } finally {
    await pool.end();
  }
}
