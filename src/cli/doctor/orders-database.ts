import type pg from 'pg';
import { createOrderReader } from '../../orders/store/orders.js';
import type { OrderReader } from '../../orders/store/orders.js';
import { limitsOf } from '../../platform/config.js';
import type { Config } from '../../platform/config.js';
import { commandPool } from '../../platform/postgres/pool.js';
import { TIMEOUT_MS } from './api-checks.js';
import { warn } from './check.js';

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
