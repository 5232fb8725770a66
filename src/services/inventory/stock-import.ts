import type pg from 'pg';
import { inTransaction } from '../../saga/postgres/index.js';

/** How many units of a SKU can be sold now. */
export interface Count {
  readonly sku: string;
  readonly available: number;
}

export interface ImportResult {
  readonly created: number;
  readonly changed: number;
  readonly unchanged: number;
}

/** An import's timeout is longer than the pool's, which suits statements on a few rows. */
const TIMEOUT_MS = 30_000;

/**
 * Sets what is available of distinct SKUs, in one transaction. New SKUs come first, because no order waits for them.
 * Orders wait only for the last statement, which locks the rows in the same order as they do.
 */
export function importStock(pool: pg.Pool, counts: readonly Count[]): Promise<ImportResult> {
  const values = [counts.map(({ sku }) => sku), counts.map(({ available }) => available)];
  return inTransaction(pool, async (tx) => {
    const run = async (text: string, given: unknown[] = []): Promise<number> => {
      const query = { text, values: given, query_timeout: TIMEOUT_MS + 1_000 };
      return (await tx.query(query)).rowCount ?? 0;
    };
    await run(`set local statement_timeout = ${TIMEOUT_MS}`);
    // Two imports could deadlock over their new SKUs.
    await run(`select pg_advisory_xact_lock(hashtext('order-saga stock import'))`);
    const created = await run(`${INSERT} on conflict do nothing`, values);
    const changed = await run(UPDATE, values);
    return { created, changed, unchanged: counts.length - created - changed };
  });
}

const INSERT = `
  insert into stock (sku, on_hand)
  select * from unnest($1::text[], $2::integer[]) as item (sku, available) order by sku`;

/** Every row conflicts by now. Unlike a join, this visits them in order, whatever the planner knows of the table. */
const UPDATE = `${INSERT}
  on conflict (sku) do update set on_hand = stock.reserved + excluded.on_hand
  where stock.on_hand - stock.reserved <> excluded.on_hand`;
