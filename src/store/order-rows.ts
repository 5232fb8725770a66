import type { Order, OrderItem } from '../domain/order.js';
import { amountColumns, amountOf } from '../platform/amount-columns.js';
import { columnsOf, toSagaRow } from '../saga/postgres/index.js';
import type { Columns, SagaRow, SagaTable } from '../saga/postgres/index.js';

/** The table `orders`. It has the whole request, because the workflow may have to start again. */
export const ORDERS_TABLE: SagaTable<Order> = {
  name: 'orders',
  id: 'order_id',
  support: { records: 'claims', comparisons: 'compared_workflows' },
  columns: ['user_id', 'amount_minor', 'amount_minor_64', 'currency', 'items', 'payment_method'],
  toColumns: ({ amountMinor, currency, items, paymentMethod }) => ({
    ...amountColumns(amountMinor),
    currency,
    items,
    payment_method: paymentMethod,
  }),
  fromRow: (row) => ({
    orderId: row['order_id'] as string,
    tenant: row['tenant'] as string,
    amountMinor: amountOf(row),
    currency: row['currency'] as string,
    items: row['items'] as readonly OrderItem[],
    paymentMethod: row['payment_method'] as string,
  }),
};

/** The select list of an `OrderRow`, for the alias `o`. */
export const ORDER_COLUMNS = columnsOf(ORDERS_TABLE);

export interface OrderRow extends SagaRow<Order> {
  /** Null if the row was rebuilt from Temporal, which never sees the user. */
  readonly userId: string | null;
}

export const toOrderRow = (row: Columns): OrderRow => ({
  ...toSagaRow(ORDERS_TABLE, row),
  userId: row['user_id'] as string | null,
});
