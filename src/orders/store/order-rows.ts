import type { Attention } from '../../domain/attention.js';
import type { Order, OrderItem } from '../../domain/order.js';
import { amountColumns, amountOf } from '../../platform/amount-columns.js';
import type { Limits } from '../../saga/common/index.js';
import { columnsOf, toSagaRow } from '../../saga/postgres/index.js';
import type { Columns, SagaRow, SagaTable } from '../../saga/postgres/index.js';
import { attentionList, attentionOfOrder } from './attention.js';
import { SUPPORT_TABLES } from './support-tables.js';

/** The table `orders`. It has the whole request, because the workflow may have to start again. */
export const ORDERS_TABLE: SagaTable<Order> = {
  name: 'orders',
  id: 'order_id',
  support: SUPPORT_TABLES,
  columns: [
    ...['user_id', 'reference', 'metadata', 'amount_minor', 'amount_minor_64', 'currency', 'items'],
    ...['payment_method', 'payment_customer', 'return_url', 'response_version'],
  ],
  toColumns: ({
    amountMinor,
    currency,
    items,
    paymentMethod,
    paymentCustomer,
    returnUrl,
    responseVersion,
  }) => ({
    ...amountColumns(amountMinor),
    currency,
    items,
    payment_method: paymentMethod,
    payment_customer: paymentCustomer,
    return_url: returnUrl,
    response_version: responseVersion,
  }),
  fromRow: (row) => ({
    orderId: row['order_id'] as string,
    tenant: row['tenant'] as string,
    amountMinor: amountOf(row),
    currency: row['currency'] as string,
    items: row['items'] as readonly OrderItem[],
    paymentMethod: row['payment_method'] as string,
    ...(row['payment_customer'] !== null && { paymentCustomer: row['payment_customer'] as string }),
    ...(row['return_url'] !== null && { returnUrl: row['return_url'] as string }),
    ...((row['plan'] as string[] | null)?.includes('capture') && { capture: 'manual' }),
    ...(row['response_version'] === 2 && { responseVersion: 2 }),
  }),
};

const OWN_COLUMNS = `${columnsOf(ORDERS_TABLE)}, o.cancelled_by`;

/** The money has left once the step `refund` is settled, even if the restock is still open. */
const AMOUNT_REFUNDED = `
  select sum(r.amount_minor) from order_refunds r
  where r.order_id = o.order_id and r.status <> 'cancelled' and r.failed_later_at is null
    and (r.status = 'confirmed'
      or r.steps @? '$[*] ? (@.name == "refund" && (@.state == "done" || @.state == "resolved"))')`;

/** The select list of an `OrderRow`, for the alias `o`. */
export const orderColumns = (limits: Limits): string =>
  `${OWN_COLUMNS}, (${AMOUNT_REFUNDED}) as amount_refunded, ${attentionList(limits)} as attention`;

/** The same for a copy of the row from before the order had refunds. @param at the SQL of the copy's time. */
export const snapshotColumns = (limits: Limits, at: string): string =>
  `${OWN_COLUMNS}, array_remove(array[${attentionOfOrder(limits, at)}], null) as attention`;

/** Who acted: the name of an operator's token, and the name that the caller gave. */
export interface Actor {
  readonly operator?: string;
  readonly who?: string;
}

export interface OrderRow extends SagaRow<Order> {
  /** Null if the row was rebuilt from Temporal, which never sees the user, the reference or the metadata. */
  readonly userId: string | null;
  readonly reference: string | null;
  readonly metadata: Readonly<Record<string, string>>;
  /** What refunds have returned since the order was confirmed. */
  readonly amountRefunded: number;
  readonly attention: readonly Attention[];
  readonly cancelledBy: Actor;
}

export const toOrderRow = (row: Columns): OrderRow => ({
  ...toSagaRow(ORDERS_TABLE, row),
  userId: row['user_id'] as string | null,
  reference: row['reference'] as string | null,
  metadata: (row['metadata'] ?? {}) as OrderRow['metadata'],
  amountRefunded: Number(row['amount_refunded'] ?? 0),
  attention: row['attention'] as readonly Attention[],
  cancelledBy: row['cancelled_by'] ?? {},
});
