import { formatMoney } from './money.ts';
import { itemsInWords } from './order.ts';
import type { OrderItem } from './order.ts';

/** The refund workflow's input. The free-text reason stays in Postgres. */
export interface Refund {
  /** `REF-` and 32 hex digits. */
  readonly refundId: string;
  readonly orderId: string;
  /** 0 for a return that moves no money. */
  readonly amountMinor: number;
  readonly currency: string;
  /** Whether goods go back into stock afterwards. */
  readonly restock: boolean;
  /** The units of a restock, fixed at its admission. Absent if it releases the whole reservation. */
  readonly items?: readonly OrderItem[];
}

/** False for the restock of an order whose units have all come back before. */
export const returnsGoods = ({ restock, items }: Refund): boolean => restock && items?.length !== 0;

/** "refund $3.00", or "return 2 × BOOK". */
export const refundInWords = ({ amountMinor, currency, items }: Refund): string =>
  amountMinor > 0
    ? `refund ${formatMoney(amountMinor, currency)}`
    : `return ${items ? itemsInWords(items) : 'all items'}`;

/** The `failureCode` of a refund whose call an operator has withdrawn. */
export const WITHDRAWN = 'withdrawn';

export const REFUND_STATUSES = ['pending', 'succeeded', 'failed'] as const;
export type RefundStatus = (typeof REFUND_STATUSES)[number];

export const REFUND_ORIGINS = ['api', 'provider'] as const;

/** Whether a refund has succeeded, or still may. */
export const isLive = ({ status }: { readonly status: RefundStatus }): boolean =>
  status !== 'failed';
