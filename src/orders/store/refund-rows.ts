import type { Refund } from '../../domain/refund.js';
import { columnsOf, toSagaRow } from '../../saga/postgres/index.js';
import type { Columns, SagaRow, SagaTable } from '../../saga/postgres/index.js';
import { column, derived, mappingOf, required } from './columns.js';
import type { Actor } from './order-rows.js';
import { SUPPORT_TABLES } from './support-tables.js';

/** The workflow's input. */
const INPUT = mappingOf<Refund>({
  refundId: derived((row) => row['refund_id'] as string),
  orderId: required('order_id'),
  amountMinor: column('amount_minor', Number),
  currency: required('currency'),
  restock: required('restock'),
});

/** The fields of a request that stay in Postgres. */
interface PrivateRefundFields {
  readonly request: Actor & { readonly reason?: string };
}

const PRIVATE_FIELDS = mappingOf<PrivateRefundFields>({
  request: column('request', (stored) => stored ?? {}),
});

export const REFUNDS_TABLE: SagaTable<Refund> = {
  name: 'order_refunds',
  id: 'refund_id',
  support: SUPPORT_TABLES,
  ...INPUT,
  columns: [...INPUT.columns, ...PRIVATE_FIELDS.columns],
};

/** The select list of a `RefundRow`, for the alias `o`. */
export const REFUND_COLUMNS = `${columnsOf(REFUNDS_TABLE)}, o.failed_later_at, o.failed_later_code`;

export interface RefundRow extends SagaRow<Refund>, PrivateRefundFields {
  readonly hasFailedLater: boolean;
  readonly failedLaterCode: string | null;
}

export const toRefundRow = (row: Columns): RefundRow => ({
  ...toSagaRow(REFUNDS_TABLE, row),
  ...PRIVATE_FIELDS.fromRow(row),
  hasFailedLater: row['failed_later_at'] !== null,
  failedLaterCode: row['failed_later_code'] as string | null,
});
