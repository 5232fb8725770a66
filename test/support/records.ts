/**
 * Does to idempotency records what time, a purge or a restore would do. If a saga has its final response, each function
 * first waits for its workflows to close, as they would have long before. An open saga's record changes at once.
 */
import type { Client } from '@temporalio/client';
import type pg from 'pg';
import { digestOf } from '../../src/saga/internal/index.ts';
import { repairWorkflowId } from '../../src/saga/common/index.ts';
import { loseWorkflow, untilClosed } from './background.ts';

export interface Stores {
  readonly ordersPool: pg.Pool;
  readonly temporal: Client;
}

/** An idempotency key, or the IDs of orders and refunds. */
type Which = { readonly key: string } | { readonly ids: readonly unknown[] };

export async function expireRecord(stores: Stores, which: Which): Promise<void> {
  await stores.ordersPool.query(
    `update claims set expires_at = now() - interval '1 second' where resource_id = any($1)`,
    [await settledIds(stores, which)],
  );
}

export async function loseRecord(stores: Stores, which: Which): Promise<void> {
  await stores.ordersPool.query('delete from claims where resource_id = any($1)', [
    await settledIds(stores, which),
  ]);
}

/** Does to an ended order what the purge and Temporal's retention do, so that only its row remains. */
export async function forgetKey(stores: Stores, key: string): Promise<void> {
  const { rows } = await stores.ordersPool.query<{ id: string }>(
    'select workflow_id as id from claims where key_digest = $1',
    [digestOf(key)],
  );
  await loseRecord(stores, { key });
  for (const { id } of rows) await loseWorkflow(stores.temporal, id);
}

/** Also deletes the order's or the refund's row. It is one statement, so that no reconciler sees half a loss. */
export async function loseRows(stores: Stores, which: Which): Promise<void> {
  await stores.ordersPool.query(
    `with lost_orders as (delete from orders where order_id = any($1)),
       lost_refunds as (delete from order_refunds where refund_id = any($1))
     delete from claims where resource_id = any($1)`,
    [await settledIds(stores, which)],
  );
}

async function settledIds(
  { ordersPool, temporal }: Stores,
  which: Which,
): Promise<readonly unknown[]> {
  const { rows } = await ordersPool.query<{ id: string; workflowId: string; status: string }>(
    `select resource_id as id, workflow_id as "workflowId", status from claims
     where key_digest = $1 or resource_id = any($2)`,
    'key' in which ? [digestOf(which.key), []] : [null, which.ids],
  );
  if (rows.length === 0) throw new Error(`No idempotency record matches ${JSON.stringify(which)}.`);
  for (const { id, workflowId } of rows.filter(({ status }) => status === 'completed')) {
    await untilClosed(temporal, workflowId);
    await untilClosed(temporal, repairWorkflowId(id));
  }
  return 'ids' in which ? which.ids : rows.map(({ id }) => id);
}
