import type pg from 'pg';
import { planImport } from '../../domain/stock-counts.ts';
import type { Count, ImportResult, Units } from '../../domain/stock-counts.ts';
import { inTransaction } from '../../saga/postgres/index.ts';

/** An import's timeout is longer than the pool's, which suits statements on a few rows. */
const TIMEOUT_MS = 30_000;

/** Thrown if a count has two readings. */
export class AmbiguousCount extends Error {
  constructor(sku: string, reason: string) {
    super(`The row of ${JSON.stringify(sku)} is ambiguous: ${reason}.`);
  }
}

/**
 * Sets what is available of distinct SKUs, in one transaction. New SKUs come first, because no order waits for them.
 * Orders wait only from the read of the others on, which locks the rows in the same order as they do.
 *
 * @throws AmbiguousCount
 */
export function importStock(pool: pg.Pool, counts: readonly Count[]): Promise<ImportResult> {
  return inTransaction(pool, async (tx) => {
    const run = async <R extends pg.QueryResultRow>(
      text: string,
      ...values: unknown[]
    ): Promise<R[]> => {
      const query = { text, values, query_timeout: TIMEOUT_MS + 1_000 };
      return (await tx.query<R>(query)).rows;
    };
    await run(`set local statement_timeout = ${TIMEOUT_MS}`);
    // With stale statistics, a nested loop could scan the table once for each SKU.
    await run('set local enable_nestloop = off');
    // Two imports could deadlock over their new SKUs.
    await run(`select pg_advisory_xact_lock(hashtext('order-saga stock import'))`);
    const skus = counts.map(({ sku }) => sku);
    const inserted = await run<{ sku: string }>(
      INSERT,
      skus,
      counts.map(({ available }) => available),
    );
    const created = new Set(inserted.map(({ sku }) => sku));
    const locked = await run<Units & { sku: string }>(
      LOCK,
      skus.filter((sku) => !created.has(sku)),
    );
    const { result, changes, ambiguous } = planImport(
      counts,
      new Map(locked.map((row) => [row.sku, row])),
    );
    const [first] = ambiguous;
    if (first !== undefined) throw new AmbiguousCount(first.count.sku, first.reason);
    const updates = changes.filter(({ from }) => from !== null);
    await run(
      UPDATE,
      updates.map(({ sku }) => sku),
      updates.map(({ onHand }) => onHand),
    );
    return result;
  });
}

const INSERT = `
  insert into stock (sku, on_hand)
  select * from unnest($1::text[], $2::integer[]) as item (sku, available)
  where not exists (select from stock where sku = item.sku) order by sku
  on conflict do nothing returning sku`;

const LOCK = `
  select sku, on_hand as "onHand", reserved from stock where sku = any($1::text[]) order by sku for no key update`;

/** Every row conflicts. Unlike a join, this reads them by key, whatever the planner knows of the table. */
const UPDATE = `
  insert into stock (sku, on_hand) select * from unnest($1::text[], $2::integer[])
  on conflict (sku) do update set on_hand = excluded.on_hand`;
