import type { Refund } from '../../domain/refund.js';
import { columnsOf, toSagaRow } from '../../saga/postgres/index.js';
import type { Columns, SagaRow, SagaTable } from '../../saga/postgres/index.js';
import type { Actor } from './order-rows.js';
import { SUPPORT_TABLES } from './support-tables.js';

export const REFUNDS_TABLE: SagaTable<Refund> = {
  name: 'order_refunds',
  id: 'refund_id',
  support: SUPPORT_TABLES,
  columns: ['order_id', 'amount_minor', 'currency', 'restock', 'request'],
  toColumns: ({ orderId, amountMinor, currency, restock }) => ({
    order_id: orderId,
    amount_minor: amountMinor,
    currency,
    restock,
  }),
  fromRow: (row) => ({
    refundId: row['refund_id'] as string,
    orderId: row['order_id'] as string,
    amountMinor: Number(row['amount_minor']),
    currency: row['currency'] as string,
    restock: row['restock'] as boolean,
  }),
};

/** The select list of a `RefundRow`, for the alias `o`. */
export const REFUND_COLUMNS = `${columnsOf(REFUNDS_TABLE)}, o.failed_later_at, o.failed_later_code`;

export interface RefundRow extends SagaRow<Refund> {
  readonly request: Actor & { readonly reason?: string };
  readonly hasFailedLater: boolean;
  readonly failedLaterCode: string | null;
}

export const toRefundRow = (row: Columns): RefundRow => ({
  ...toSagaRow(REFUNDS_TABLE, row),
  request: row['request'] ?? {},
  hasFailedLater: row['failed_later_at'] !== null,
  failedLaterCode: row['failed_later_code'] as string | null,
});
