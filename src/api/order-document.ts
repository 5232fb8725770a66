import type { Orders } from '../orders/bind-orders.js';
import { stepsOf } from '../orders/steps.js';
import { isFinal } from '../saga/common/index.js';
import type { SagaProgress } from '../saga/common/index.js';
import type { OrderRow } from '../store/order-rows.js';

export interface OrderDocuments {
  readonly orders: Pick<Orders, 'progressOf'>;
  readonly namespace: string;
  /** Base address of the Temporal Web UI; undefined where there is none to link to. */
  readonly temporalUiUrl: string | undefined;
}

/**
 * An order as `GET /orders/{orderId}` shows it: the row, and for an open order what its workflow knows
 * beyond it. `reason` is null until the order is cancelled.
 */
export async function orderDocument(
  documents: OrderDocuments,
  row: OrderRow,
): Promise<OrderDocument> {
  const progress = isFinal(row.status) ? undefined : await documents.orders.progressOf(row);
  return documentOfRow(documents, row, progress);
}

export type OrderDocument = ReturnType<typeof documentOfRow>;

/** The same document as far as the row has it, which is all of it once the order has ended. */
export function documentOfRow(
  { namespace, temporalUiUrl }: OrderDocuments,
  row: OrderRow,
  progress?: SagaProgress,
) {
  const { input: order, workflowId } = row;
  // Only the row says that an order has ended: until it is written, no answer is.
  const status = progress === undefined || isFinal(progress.status) ? row.status : progress.status;
  return {
    orderId: order.orderId,
    sagaId: workflowId,
    status,
    userId: row.userId,
    amount: order.amountMinor,
    currency: order.currency,
    items: order.items,
    steps: progress?.steps ?? stepsOf(row),
    reason: status === 'cancelled' ? row.reason : null,
    createdAt: row.createdAt.toISOString(),
    updatedAt: row.updatedAt.toISOString(),
    temporalUi:
      temporalUiUrl === undefined
        ? null
        : `${temporalUiUrl.replace(/\/+$/, '')}/namespaces/${encodeURIComponent(namespace)}/workflows/${encodeURIComponent(workflowId)}`,
  };
}
