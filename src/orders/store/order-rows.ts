import type { Attention } from '../../domain/attention.js';
import type { Order } from '../../domain/order.js';
import { amountColumns, amountOf } from '../../platform/amount-columns.js';
import type { Limits } from '../../saga/model/index.js';
import { columnsOf, toSagaRow } from '../../saga/postgres/index.js';
import type { Columns, SagaRow, SagaTable } from '../../saga/postgres/index.js';
import { attentionList, attentionOfOrder } from './attention.js';
import { column, derived, mappingOf, nullable, optional, required } from './columns.js';
import { SUPPORT_TABLES } from './support-tables.js';

/** The workflow's input. The API builds it with its fields in this same order. */
const INPUT = mappingOf<Order>({
  orderId: derived((row) => row['order_id'] as string),
  tenant: derived((row) => row['tenant'] as string),
  amountMinor: {
    names: Object.keys(amountColumns(0)),
    write: (amount) => (amount === undefined ? {} : amountColumns(amount)),
    read: amountOf,
  },
  currency: required('currency'),
  items: required('items'),
  paymentMethod: required('payment_method'),
  paymentCustomer: optional('payment_customer'),
  returnUrl: optional('return_url'),
  capture: derived((row) =>
    (row['plan'] as string[] | null)?.includes('capture') ? 'manual' : undefined,
  ),
  responseVersion: column('response_version', (stored) => (stored === 2 ? 2 : undefined)),
});

/** The fields of a request that stay in Postgres. A row that was rebuilt from Temporal does not have them. */
export interface PrivateFields {
  readonly userId: string | null;
  readonly reference: string | null;
  readonly metadata: Readonly<Record<string, string>>;
}

export const PRIVATE_FIELDS = mappingOf<PrivateFields>({
  userId: nullable('user_id'),
  reference: nullable('reference'),
  metadata: column('metadata', (stored) => (stored ?? {}) as PrivateFields['metadata']),
});

/** The table `orders`. It has the whole request, because the workflow may have to start again. */
export const ORDERS_TABLE: SagaTable<Order> = {
  name: 'orders',
  id: 'order_id',
  support: SUPPORT_TABLES,
  ...INPUT,
  columns: [...PRIVATE_FIELDS.columns, ...INPUT.columns],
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

export interface OrderRow extends SagaRow<Order>, PrivateFields {
  /** What refunds have returned since the order was confirmed. */
  readonly amountRefunded: number;
  readonly attention: readonly Attention[];
  readonly cancelledBy: Actor;
}

export const toOrderRow = (row: Columns): OrderRow => ({
  ...toSagaRow(ORDERS_TABLE, row),
  ...PRIVATE_FIELDS.fromRow(row),
  amountRefunded: Number(row['amount_refunded'] ?? 0),
  attention: row['attention'] as readonly Attention[],
  cancelledBy: row['cancelled_by'] ?? {},
});
