import type pg from 'pg';
import { prepared } from '../../saga/internal/index.ts';

export interface Item {
  readonly sku: string;
  readonly quantity: number;
}

export interface Stock {
  readonly sku: string;
  /** Units in the warehouse, the reserved ones included. */
  readonly onHand: number;
  readonly reserved: number;
  /** `onHand - reserved`, never below 0. */
  readonly available: number;
}

/** Sets the stock of SKUs that have no row yet. It leaves the others alone, so it is safe at every start. */
export async function seedStock(
  pool: pg.Pool,
  onHandBySku: Readonly<Record<string, number>>,
): Promise<void> {
  await pool.query(SEED, [Object.keys(onHandBySku), Object.values(onHandBySku)]);
}

export async function readStock(pool: pg.Pool, sku: string): Promise<Stock | undefined> {
  const { rows } = await pool.query<Stock>(READ, [sku]);
  return rows[0];
}

/** @returns the next page by ascending SKU, which is empty after the last. */
export async function listStock(pool: pg.Pool, after = ''): Promise<readonly Stock[]> {
  return (await pool.query<Stock>(LIST, [after])).rows;
}

/**
 * Sets one count. `onHand` may be less than what is reserved, for example after goods were damaged. `available` is
 * added to the reserved units under the row's lock, so no concurrent order is lost.
 */
export async function setStock(
  pool: pg.Pool,
  sku: string,
  count: 'onHand' | 'available',
  units: number,
): Promise<Stock | undefined> {
  return (await pool.query<Stock>(SET, [sku, units, count === 'available'])).rows[0];
}

/** Reserves what is available, in the caller's transaction. @returns the SKUs that are short: roll back if any. */
export async function takeStock(tx: pg.ClientBase, items: readonly Item[]): Promise<string[]> {
  const taken = await moveStock(tx, items, 1);
  return items.map(({ sku }) => sku).filter((sku) => !taken.has(sku));
}

export async function returnStock(tx: pg.ClientBase, items: readonly Item[]): Promise<void> {
  await moveStock(tx, items, -1);
}

async function moveStock(
  tx: pg.ClientBase,
  items: readonly Item[],
  sign: 1 | -1,
): Promise<ReadonlySet<string>> {
  const values = [items.map(({ sku }) => sku), items.map(({ quantity }) => sign * quantity)];
  const { rows } = await tx.query<{ sku: string }>(prepared(MOVE, values));
  return new Set(rows.map(({ sku }) => sku));
}

const COLUMNS = `sku, on_hand as "onHand", reserved, greatest(on_hand - reserved, 0) as available`;

const SEED = `
  insert into stock (sku, on_hand) select * from unnest($1::text[], $2::integer[])
  on conflict do nothing`;

const READ = `select ${COLUMNS} from stock where sku = $1`;

/** A page of the longest SKUs stays below the downstream client's limit for a response. */
const LIST = `select ${COLUMNS} from stock where sku > $1 order by sku limit 2000`;

const SET = `
  insert into stock (sku, on_hand) values ($1, $2)
  on conflict (sku) do update set on_hand = excluded.on_hand + case when $3 then stock.reserved else 0 end
  returning ${COLUMNS}`;

/** Locks the rows by ascending SKU first, so that no two calls can deadlock. */
const MOVE = `
  with locked as materialized (
    select sku, on_hand - reserved as available from stock where sku = any($1::text[]) order by sku for update
  )
  update stock set reserved = reserved + quantity
  from locked join unnest($1::text[], $2::integer[]) as item (sku, quantity) using (sku)
  where stock.sku = locked.sku and quantity <= greatest(available, 0)
  returning stock.sku`;
