import type pg from 'pg';
import { commandPool } from '../../platform/postgres/pool.js';
import { levelOf, raiseLevel, refusalAt } from '../../platform/postgres/upgrade-level.js';
import { seedStock } from '../../services/inventory/stock.js';

/** The demo SKUs: one with plenty of stock, one with a single item to race for, and one sold out. */
const STOCK = { DEFAULT: 1_000_000, LOW: 1, 'SOLD-OUT': 0 };

/** Stocks the demo SKUs. It does not change a SKU that exists. */
export const seedInventory = (url: string): Promise<void> =>
  withPool(url, (pool) => seedStock(pool, STOCK));

/** The launcher owns every process, so no older worker is left to wait for. @throws Error if the level is higher. */
export const useNewestLevel = (url: string): Promise<void> =>
  withPool(url, async (pool) => {
    const refusal = refusalAt(await levelOf(pool));
    if (refusal !== undefined) throw new Error(`The orders database is ${refusal}.`);
    await raiseLevel(pool);
  });

async function withPool(
  connectionString: string,
  act: (pool: pg.Pool) => Promise<unknown>,
): Promise<void> {
  // Generous, because a timeout here fails the start, and the machine is busy starting everything else.
  const pool = commandPool('start', connectionString, { connectTimeoutMs: 30_000 });
  try {
    await act(pool);
  } finally {
    await pool.end();
  }
}
