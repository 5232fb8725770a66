import type { Orders } from '../orders/bind-orders.js';
import { documentOfRow } from '../orders/documents.js';
import type { OrderDocument, TemporalUi } from '../orders/documents.js';
import { isFinal } from '../saga/common/index.js';
import type { OrderRow } from '../store/order-rows.js';

export interface OrderDocuments extends TemporalUi {
  readonly orders: Pick<Orders, 'progressOf'>;
}

/** An order as `GET /orders/{orderId}` shows it: the row, and what an open order's workflow knows beyond it. */
export async function orderDocument(
  documents: OrderDocuments,
  row: OrderRow,
): Promise<OrderDocument> {
  const progress = isFinal(row.status) ? undefined : await documents.orders.progressOf(row);
  return documentOfRow(documents, row, progress);
}
