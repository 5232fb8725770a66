/** The only file that knows your stock table. Change its two statements to fit your columns. */
import type pg from 'pg';

export interface Item {
  readonly sku: string;
  readonly quantity: number;
}

/** Locks in the order of the SKUs, so that two orders cannot deadlock. */
const LOCK = 'select sku, stock from products where sku = any($1) order by sku for no key update';
const ADD = 'update products set stock = stock + $2 where sku = $1';

/** Takes all items or none. An order names each SKU once. @returns false if one is unknown or short. */
export async function takeStock(tx: pg.ClientBase, items: readonly Item[]): Promise<boolean> {
  const stock = await lockStock(tx, items);
  if (items.some(({ sku, quantity }) => (stock.get(sku) ?? 0) < quantity)) return false;
  for (const { sku, quantity } of items) await tx.query(ADD, [sku, -quantity]);
  return true;
}

export async function returnStock(tx: pg.ClientBase, items: readonly Item[]): Promise<void> {
  await lockStock(tx, items);
  for (const { sku, quantity } of items) await tx.query(ADD, [sku, quantity]);
}

async function lockStock(tx: pg.ClientBase, items: readonly Item[]): Promise<Map<string, number>> {
  const skus = items.map(({ sku }) => sku);
  const { rows } = await tx.query<{ sku: string; stock: number }>(LOCK, [skus]);
  return new Map(rows.map(({ sku, stock }) => [sku, stock]));
}
