import { netOf } from '../../domain/payment-view.ts';
import type { Amounts } from '../../domain/payment-view.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import type { CsvColumns } from './csv.ts';

/** The audit's result for one order, or for a payment that belongs to none. */
export interface Finding extends Amounts {
  readonly order: OrderRow | undefined;
  /** For a payment without an order, the order that its metadata names. */
  readonly orderId: string | null;
  readonly paymentId: string | null;
  readonly currency: string;
  readonly createdAt: Date;
  readonly differences: readonly string[];
}

export const findingFor = (
  order: OrderRow,
  paymentId: string | undefined,
  amounts: Amounts,
  differences: readonly string[],
): Finding => ({
  order,
  orderId: order.id,
  paymentId: paymentId ?? null,
  currency: order.input.currency,
  createdAt: order.createdAt,
  ...amounts,
  differences,
});

export const FINDING_COLUMNS: CsvColumns<Finding> = {
  order_id: ({ orderId }) => orderId,
  tenant: ({ order }) => order?.tenant,
  reference: ({ order }) => order?.reference,
  user_id: ({ order }) => order?.userId,
  created_at: ({ createdAt }) => createdAt.toISOString(),
  status: ({ order }) => order?.status ?? 'no-order',
  attention: ({ order }) => order?.attention.join(' '),
  payment_id: ({ paymentId }) => paymentId,
  currency: ({ currency }) => currency,
  amount: ({ order }) => order?.input.amountMinor,
  charged: ({ charged }) => charged,
  refunded: ({ refunded }) => refunded,
  disputed: ({ disputed }) => disputed,
  net: netOf,
  differences: ({ differences }) => differences.join(' | '),
};
