import type pg from 'pg';
import { STOCK_LIMITS } from '../../domain/limits.ts';
import { inTransaction } from '../../saga/postgres/index.ts';

/** How many units of a SKU can be sold. */
export interface Count {
  readonly sku: string;
  readonly available: number;
  /** The units that were reserved at the time of the count. Any rise since then is subtracted from `available`. */
  readonly reserved?: number | undefined;
}

export interface ImportResult {
  readonly created: number;
  readonly changed: number;
  readonly unchanged: number;
  /** How many counts were reduced by a rise in reserved units, and by how many units in all. */
  readonly reduced?: { readonly skus: number; readonly units: number };
}

/** An import's timeout is longer than the pool's, which suits statements on a few rows. */
const TIMEOUT_MS = 30_000;

/**
 * Sets what is available of distinct SKUs, in one transaction. New SKUs come first, because no order waits for them.
 * Orders wait only from the update on, which locks the rows in the same order as they do.
 */
export function importStock(pool: pg.Pool, counts: readonly Count[]): Promise<ImportResult> {
  const skus = counts.map(({ sku }) => sku);
  const available = counts.map((count) => count.available);
  // Nothing can rise above the limit, so such a count is set as it stands.
  const reserved = counts.map((count) => count.reserved ?? STOCK_LIMITS.reserved);
  return inTransaction(pool, async (tx) => {
    const run = <R extends pg.QueryResultRow>(
      text: string,
      ...values: unknown[]
    ): Promise<pg.QueryResult<R>> => {
      const query = { text, values, query_timeout: TIMEOUT_MS + 1_000 };
      return tx.query<R>(query);
    };
    await run(`set local statement_timeout = ${TIMEOUT_MS}`);
    // Two imports could deadlock over their new SKUs.
    await run(`select pg_advisory_xact_lock(hashtext('order-saga stock import'))`);
    const created = (await run(INSERT, skus, available)).rowCount ?? 0;
    const changed = (await run(UPDATE, skus, available, reserved)).rowCount ?? 0;
    const result = { created, changed, unchanged: counts.length - created - changed };
    if (counts.every((count) => count.reserved === undefined)) return result;
    const [reduced] = (await run<Required<ImportResult>['reduced']>(RISES, skus, reserved)).rows;
    return reduced?.skus ? { ...result, reduced } : result;
  });
}

const INSERT = `
  insert into stock (sku, on_hand)
  select * from unnest($1::text[], $2::integer[]) as item (sku, available) order by sku
  on conflict do nothing`;

/**
 * Every row conflicts by now. Unlike a join, this visits them in order, whatever the planner knows of the table. It
 * also locks the rows that it leaves unchanged. An export shows an oversold SKU as 0, so that count adds no units.
 */
const UPDATE = `
  insert into stock (sku, on_hand, reserved)
  select * from unnest($1::text[], $2::integer[], $3::integer[]) as item (sku, available, reserved) order by sku
  on conflict (sku) do update set on_hand = excluded.on_hand + least(stock.reserved, excluded.reserved)
  where stock.on_hand - least(stock.reserved, excluded.reserved) <> excluded.on_hand
    and not (
      excluded.on_hand = 0 and excluded.reserved < ${STOCK_LIMITS.reserved}
      and stock.on_hand < least(stock.reserved, excluded.reserved)
    )`;

/** The subquery reads by key, so that stale statistics cannot make a slow join while the rows are locked. */
const RISES = `
  with item as materialized (
    select (select reserved from stock where sku = item.sku) - item.reserved as rise
    from unnest($1::text[], $2::integer[]) as item (sku, reserved)
  )
  select count(*)::integer as skus, sum(rise)::float8 as units from item where rise > 0`;
