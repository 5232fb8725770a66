import type pg from 'pg';

export interface BulkOrders {
  readonly count: number;
  /** When the first order is placed. The others follow at intervals of `gapMs`. */
  readonly from: string;
  readonly gapMs?: number;
  readonly tenant?: string;
  readonly currency?: string;
  /** Every so many orders, one is sold out and refunded. Default: none. */
  readonly soldOutEvery?: number;
}

const SOLD_OUT_STEPS = `jsonb_build_array(
  jsonb_build_object('name', 'payment', 'key', id || ':pay', 'compensationKey', id || ':comp:pay', 'state', 'done', 'compensationState', 'done'),
  jsonb_build_object('name', 'inventory', 'key', id || ':inv', 'compensationKey', id || ':comp:inv', 'state', 'refused', 'compensationState', 'none'))`;

const ITEMS = `'[{"sku":"DEFAULT","quantity":1}]'`;

/** Keeps each statement well within the pool's timeout. */
const BATCH_SIZE = 5_000;

/** Inserts finished orders of 1000 minor units with their entries in both demo ledgers. No workflow runs. */
export async function insertOrders(
  pools: Readonly<Record<'orders' | 'payment' | 'inventory', pg.Pool>>,
  orders: BulkOrders,
): Promise<void> {
  await insertOrderRows(pools.orders, orders);
  await insert(
    pools.payment,
    orders,
    `insert into charges (charge_key, kind, order_id, amount_minor, currency, created_at)
     select id || ':pay', 'charge', id, 1000, currency, at + interval '150 ms' from bulk`,
  );
  await insert(
    pools.payment,
    orders,
    `insert into refunds (charge_key, refund_key, order_id, amount_minor, currency, created_at)
     select id || ':pay', id || ':comp:pay', id, 1000, currency, at + interval '200 ms' from bulk where is_sold_out`,
  );
  await insert(
    pools.inventory,
    orders,
    `insert into reservations (reservation_key, kind, order_id, items, created_at)
     select id || ':inv', 'reservation', id, ${ITEMS}, at from bulk where not is_sold_out`,
  );
}

/** The same without the ledgers. */
export const insertOrderRows = (pool: pg.Pool, orders: BulkOrders): Promise<void> =>
  insert(
    pool,
    orders,
    `insert into orders (order_id, tenant, workflow_id, user_id, amount_minor, currency, items, payment_method,
       status, decision, reason, steps, created_at, updated_at)
     select id, tenant, id, 'bulk', 1000, currency, ${ITEMS}, 'pm_ok',
       case when is_sold_out then 'cancelled' else 'confirmed' end, case when is_sold_out then 'undo' else 'keep' end,
       case when is_sold_out then 'out-of-stock' end, case when is_sold_out then ${SOLD_OUT_STEPS} end, at, at from bulk`,
  );

/** @param sql reads the orders from the table `bulk`. */
async function insert(
  pool: pg.Pool,
  { count, from, gapMs = 100, tenant = 'demo', currency = 'EUR', soldOutEvery = 0 }: BulkOrders,
  sql: string,
): Promise<void> {
  for (let first = 1; first <= count; first += BATCH_SIZE) {
    const last = Math.min(first + BATCH_SIZE - 1, count);
    await pool.query(
      `with bulk as (
        select 'ORD-' || md5($2::text || $4::text || n) as id, $2::timestamptz + (n - 1) * $3::int * interval '1 ms' as at,
          $4 as tenant, $5::text as currency, coalesce(n % nullif($6::int, 0) = 0, false) as is_sold_out
        from generate_series($1::int, $7::int) as n) ${sql}`,
      [first, from, gapMs, tenant, currency, soldOutEvery, last],
    );
  }
}
