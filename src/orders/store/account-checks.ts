/** Stores the values of `attention` that only the account can work out, so that lists find them. It calls no service. */
import type pg from 'pg';
import type { Attention } from '../../domain/attention.ts';
import type { Limits } from '../../saga/model/index.ts';
import { inTransaction } from '../../saga/postgres/index.ts';
import type { Columns } from '../../saga/postgres/index.ts';
import { selectOrder, toOrderRow } from './order-rows.ts';

const STORED: readonly Attention[] = ['refund-owed', 'restock-due'];

/**
 * Checks the orders that a trigger has asked for. Rounds are safe to overlap.
 *
 * @throws AggregateError at the end, so that one order that cannot be checked holds up no other.
 */
export async function checkAccounts(
  pool: pg.Pool,
  limits: Limits,
  signal?: AbortSignal,
): Promise<void> {
  const errors: unknown[] = [];
  for (const { orderId } of (await pool.query<{ orderId: string }>(DUE)).rows) {
    if (signal?.aborted) break;
    await inTransaction(pool, (tx) => check(tx, limits, orderId)).catch((error: unknown) =>
      errors.push(error),
    );
  }
  if (errors.length > 0)
    throw new AggregateError(errors, `${errors.length} orders were not checked.`);
}

async function check(tx: pg.ClientBase, limits: Limits, orderId: string): Promise<void> {
  if ((await tx.query(LOCK, [orderId])).rowCount === 0) return;
  // A change that commits after this statement keeps its own request.
  if ((await tx.query(TAKE, [orderId])).rowCount === 0) return;
  const [order] = (await tx.query<Columns>(selectOrder(limits), [orderId])).rows.map(toOrderRow);
  const attention = order?.attention ?? [];
  await tx.query(SAVE, [orderId, attention.filter((value) => STORED.includes(value))]);
  await tx.query(SAVE_OVERPAID, [orderId, attention.includes('overpaid')]);
}

/** After a restore, a refund may be rebuilt before its order. Its request waits for that. */
const DUE = `
  select distinct order_id as "orderId" from account_checks c
  where exists (select from orders o where o.order_id = c.order_id) limit 500`;

/** An order that is busy is left to the next round. */
const LOCK = 'select from orders where order_id = $1 for no key update skip locked';

const TAKE = 'delete from account_checks where order_id = $1';

const SAVE = `
  with ended as (delete from account_attention where order_id = $1 and attention <> all($2))
  insert into account_attention select $1, unnest($2::text[]) on conflict do nothing`;

/** The stored value may follow an earlier release's rule. */
const SAVE_OVERPAID = `update order_payments set is_overpaid = $2 where order_id = $1 and is_overpaid <> $2`;
