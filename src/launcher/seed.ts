import type pg from 'pg';
import { createPool } from '../platform/postgres/pool.js';
import { raiseLevel } from '../platform/postgres/upgrade-level.js';
import { seedStock } from '../services/inventory/stock.js';

/** What a newcomer's orders find: plenty, one piece to race for, and none. */
const STOCK = { DEFAULT: 1_000_000, LOW: 1, 'SOLD-OUT': 0 };

/** Fills the stock of a new inventory; what is there is left alone. */
export const seedInventory = (url: string): Promise<void> =>
  withPool(url, (pool) => seedStock(pool, STOCK));

/** The launcher owns every process, so no older worker is left to wait for. */
export const useNewestLevel = (url: string): Promise<void> => withPool(url, raiseLevel);

async function withPool(
  connectionString: string,
  act: (pool: pg.Pool) => Promise<unknown>,
): Promise<void> {
  const pool = createPool({
    connectionString,
    max: 1,
    applicationName: 'order-saga start',
    onIdleError: () => undefined,
    // Half a minute, as where two cores start everything: it is a start that would fail.
    connectTimeoutMs: 30_000,
  });
  try {
    await act(pool);
  } finally {
    await pool.end();
  }
}
