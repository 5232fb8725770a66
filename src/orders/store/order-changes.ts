import type pg from 'pg';
import type { Limits } from '../../saga/model/index.ts';
import type { Columns } from '../../saga/postgres/index.ts';
import { attentionList } from './attention.ts';
import { orderColumns, toOrderRow } from './order-rows.ts';
import type { OrderRow } from './order-rows.ts';

export type OrderChanges = ReturnType<typeof createOrderChanges>;

/** Checks many orders for changes in one statement. */
export function createOrderChanges(pool: pg.Pool, limits: Limits) {
  const changed = changedRows(limits);
  return {
    /**
     * The rows that have changed since they were read.
     *
     * @returns the rows by order id, with null for a deleted row.
     */
    async since(seen: readonly OrderRow[]): Promise<ReadonlyMap<string, OrderRow | null>> {
      const { rows } = await pool.query<ChangedRow>(changed, [
        seen.map(({ tenant }) => tenant),
        seen.map(({ id }) => id),
        seen.map(({ updatedAt }) => updatedAt.toISOString()),
        seen.map(({ stepNotes }) => JSON.stringify(stepNotes ?? {})),
        seen.map(({ attention }) => attention.join()),
        seen.map(({ payment }) => payment?.view.version),
      ]);
      return new Map(
        rows.map((row) => [row.seen_id, row['order_id'] === null ? null : toOrderRow(row)]),
      );
    },
  };
}

/** For a deleted row, every column but `seen_id` is null. */
type ChangedRow = Columns & { readonly seen_id: string };

/**
 * A `Date` has whole milliseconds, and `pg` cuts off the rest as date_trunc does. An order becomes overdue without a
 * change to its row.
 */
const changedRows = (limits: Limits): string => `
  select seen.order_id as seen_id, ${orderColumns(limits)}
  from unnest($1::text[], $2::text[], $3::timestamptz[], $4::jsonb[], $5::text[], $6::numeric[])
    as seen (tenant, order_id, updated_at, step_notes, attention, version)
  left join orders o on o.tenant = seen.tenant and o.order_id = seen.order_id
  where o.order_id is null or date_trunc('milliseconds', o.updated_at) <> seen.updated_at
    or coalesce(o.step_notes, '{}') <> seen.step_notes
    or array_to_string(${attentionList(limits)}, ',') <> seen.attention
    or (select (p.view -> 'version')::numeric from order_payments p where p.order_id = o.order_id) is distinct from seen.version`;
