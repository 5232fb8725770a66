import type pg from 'pg';
import { commandPool } from '../../platform/postgres/pool.ts';

/** Generous, because a timeout fails the start, and the machine is busy starting everything else. */
const CONNECT_TIMEOUT_MS = 30_000;

/** Connects to a database for one job of the launcher. */
export function withPool<T>(url: string, use: (pool: pg.Pool) => Promise<T>): Promise<T> {
  const pool = commandPool('start', url, { connectTimeoutMs: CONNECT_TIMEOUT_MS });
  return use(pool).finally(() => pool.end());
}
