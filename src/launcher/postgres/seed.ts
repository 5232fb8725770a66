import { seedStock } from '../../services/inventory/stock.ts';
import { withPool } from './with-pool.ts';

/** The demo SKUs: one with plenty of stock, one with a single item to race for, and one sold out. */
const STOCK = { DEFAULT: 1_000_000, LOW: 1, 'SOLD-OUT': 0 };

/** Stocks the demo SKUs. It does not change a SKU that exists. */
export async function seedInventory(url: string): Promise<void> {
  await withPool(url, (pool) => seedStock(pool, STOCK));
}
