import { commandPool } from '../../platform/postgres/pool.ts';
import { seedStock } from '../../services/inventory/stock.ts';

/** The demo SKUs: one with plenty of stock, one with a single item to race for, and one sold out. */
const STOCK = { DEFAULT: 1_000_000, LOW: 1, 'SOLD-OUT': 0 };

/** Stocks the demo SKUs. It does not change a SKU that exists. */
export async function seedInventory(url: string): Promise<void> {
  // Generous, because a timeout here fails the start, and the machine is busy starting everything else.
  const pool = commandPool('start', url, { connectTimeoutMs: 30_000 });
  try {
    await seedStock(pool, STOCK);
  } finally {
    await pool.end();
  }
}
