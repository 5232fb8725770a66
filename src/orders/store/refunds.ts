import type pg from 'pg';
import type { SettledRefund } from '../../domain/account/index.ts';
import { prepared } from '../../saga/internal/index.ts';
import type { Columns } from '../../saga/postgres/index.ts';
import type { Queryable } from '../../util/queryable.ts';
import { holdOf } from './held-calls.ts';
import { PAYMENT_OF_ORDER, REFUND_COLUMNS, toRefundRow } from './refund-rows.ts';
import type { RefundRow } from './refund-rows.ts';

/** An operator works through the oldest ones first. */
export const MAX_NEEDING_ATTENTION = 100;

export type RefundStore = ReturnType<typeof createRefundStore>;

/** The refund queries that the saga's store does not provide. */
export function createRefundStore(pool: pg.Pool) {
  const list = async (db: Queryable, query: pg.QueryConfig): Promise<RefundRow[]> =>
    withSharedPayments((await db.query<Columns>(query)).rows).map(toRefundRow);
  return {
    /** Lists an order's refunds, oldest first. */
    ofOrder: (tenant: string, orderId: string) => list(pool, prepared(OF_ORDER, [tenant, orderId])),

    lockOrder,

    /** The same under the order's lock, so that no other refund is added until the transaction ends. */
    async lockOfOrder(tx: pg.ClientBase, tenant: string, orderId: string): Promise<RefundRow[]> {
      await lockOrder(tx, tenant, orderId);
      // A separate statement, so that its snapshot includes what the previous lock holder added.
      return list(tx, prepared(OF_ORDER, [tenant, orderId]));
    },

    /** @param tenant undefined for all tenants. */
    needingAttention: (tenant: string | undefined) =>
      list(pool, { text: NEEDING_ATTENTION, values: [tenant, MAX_NEEDING_ATTENTION] }),

    /** The oldest orders with `refund-owed` or `restock-due`. @param tenant undefined for all tenants. */
    owingOrders: async (tenant: string | undefined): Promise<string[]> =>
      (await pool.query<{ id: string }>(OWING_ORDERS, [tenant, MAX_NEEDING_ATTENTION])).rows.map(
        ({ id }) => id,
      ),

    /** Lists the refunds of several orders of any tenant, oldest first. */
    ofOrders: (orderIds: readonly string[]) => list(pool, { text: OF_ORDERS, values: [orderIds] }),

    /**
     * Notes that a refund which the service has made did not reach the customer.
     *
     * @param isOwedAgain true for a resolved refund that has followed the provider.
     * @returns false if nothing changed.
     */
    async markFailedLater(
      tenant: string,
      refundId: string,
      code: string | undefined,
      {
        db = pool,
        isOwedAgain = false,
      }: { readonly db?: Queryable; readonly isOwedAgain?: boolean } = {},
    ): Promise<boolean> {
      return (
        (await db.query(MARK_FAILED_LATER, [tenant, refundId, code, isOwedAgain])).rowCount === 1
      );
    },

    /** The caller holds the order's lock. */
    async addSettled(
      tx: Queryable,
      tenant: string,
      orderId: string,
      settled: SettledRefund,
    ): Promise<void> {
      await tx.query(ADD_SETTLED, [tenant, orderId, settled]);
    },
  };
}

async function lockOrder(tx: pg.ClientBase, tenant: string, orderId: string): Promise<void> {
  await tx.query(LOCK_ORDER, [tenant, orderId]);
}

const OLDEST_FIRST = 'order by o.created_at, o.refund_id';

/** A payment lists all refunds of its order, so a copy in each row would cost the square of their number. */
const PAYMENT_IN_FIRST_ROW = `
  case when row_number() over (partition by o.order_id ${OLDEST_FIRST}) = 1 then ${PAYMENT_OF_ORDER} end as payment`;

/** Gives each row the payment that came with the first row of its order. */
function withSharedPayments(rows: readonly Columns[]): Columns[] {
  const firstRows = rows.filter((row) => row['payment'] !== null);
  const payments = new Map(firstRows.map((row) => [row['order_id'], row['payment']]));
  return rows.map((row) => ({ ...row, payment: payments.get(row['order_id']) }));
}

const COLUMNS = `${REFUND_COLUMNS}, ${PAYMENT_IN_FIRST_ROW}, ${holdOf('o.refund_id')} as hold`;

const OF_ORDER = `
  select ${COLUMNS} from order_refunds o where o.tenant = $1 and o.order_id = $2
  ${OLDEST_FIRST}`;

const OF_ORDERS = `select ${COLUMNS} from order_refunds o where o.order_id = any($1) ${OLDEST_FIRST}`;

const OWING_ORDERS = `
  select order_id as id from orders
  where order_id = any(array(select order_id from account_attention)) and ($1::text is null or tenant = $1)
  order by created_at limit $2`;

const LOCK_ORDER = `select from orders where tenant = $1 and order_id = $2 for no key update`;

/** This condition is written to match the index `order_refunds_open`. */
const NEEDS_ATTENTION = `status not in ('confirmed', 'cancelled') and (status = 'needs_attention') is true`;

const NEEDING_ATTENTION = `
  select ${COLUMNS} from order_refunds o
  where ${NEEDS_ATTENTION} and ($1::text is null or o.tenant = $1)
  ${OLDEST_FIRST} limit $2`;

const ADD_SETTLED = `
  update orders set settled_refunds = coalesce(settled_refunds, '[]') || $3::jsonb where tenant = $1 and order_id = $2`;

const MARK_FAILED_LATER = `
  update order_refunds set failed_later_at = now(), failed_later_code = $3, updated_at = now()
  where tenant = $1 and refund_id = $2 and failed_later_at is null
    and ($4 or steps @> '[{"name": "refund", "state": "done"}]')`;
