/** The refund workflow's input. The free-text reason stays in Postgres. */
export interface Refund {
  /** `REF-` and 32 hex digits. */
  readonly refundId: string;
  readonly orderId: string;
  readonly amountMinor: number;
  readonly currency: string;
  /** Whether the order's reservation is released afterwards. */
  readonly restock: boolean;
}

export const REFUND_STATUSES = ['pending', 'succeeded', 'failed'] as const;
export type RefundStatus = (typeof REFUND_STATUSES)[number];

export const REFUND_ORIGINS = ['api', 'provider'] as const;
export type RefundOrigin = (typeof REFUND_ORIGINS)[number];
