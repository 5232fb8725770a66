import type { Amounts } from '../../domain/account/index.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';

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
