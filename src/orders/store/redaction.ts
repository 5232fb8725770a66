/** Erases an order's personal fields. migrations/orders/0018.do.redaction.sql lists them, and keeps them erased. */
import type pg from 'pg';
import { isFinal } from '../../saga/model/index.ts';
import type { Limits, SagaRef } from '../../saga/model/index.ts';
import { inTransaction } from '../../saga/postgres/index.ts';
import type { Columns } from '../../saga/postgres/index.ts';
import { orderColumns, toOrderRow } from './order-rows.ts';
import { createRefundStore } from './refunds.ts';

export function createRedaction(pool: pg.Pool, limits: Limits) {
  const refundStore = createRefundStore(pool);
  const readOrder = `select ${orderColumns(limits)} from orders o where o.order_id = $2 and o.tenant = $1`;
  return {
    /** @returns false, and changes nothing, if the order or a refund is open, or the order still owes money. */
    redact: ({ tenant, id }: Pick<SagaRef, 'tenant' | 'id'>): Promise<boolean> =>
      inTransaction(pool, async (tx) => {
        // Records are locked before rows, as everywhere else.
        await tx.query(LOCK_RECORDS, [tenant, id]);
        const refunds = await refundStore.lockOfOrder(tx, tenant, id);
        const [order] = (await tx.query<Columns>(readOrder, [tenant, id])).rows.map(toOrderRow);
        if (order === undefined || order.attention.length > 0) return false;
        if (![order, ...refunds].every(({ status }) => isFinal(status))) return false;
        await tx.query('select redact_order($1)', [id]);
        await tx.query('delete from held_resolves where order_id = $1', [id]);
        return true;
      }),
  };
}

const LOCK_RECORDS = `
  select from claims where tenant = $1
    and resource_id = any($2::text || array(select refund_id from order_refunds where order_id = $2))
  order by resource_id for update`;
