/** What the CLI and the console say about the goods of a rejected return. */
import { unitsInWords } from '../domain/items.ts';
import type { OrderDocument } from '../orders/documents.ts';

export interface Goods {
  readonly items: OrderDocument['items'];
  /** Whether the refund's debt has ended, so that no replacement will restock them. */
  readonly isDue: boolean;
}

/** @returns undefined unless units of this refund wait for a restock. */
export function goodsOf(
  { rejectedReturns = [], debts = [] }: OrderDocument,
  refundId: string | undefined,
): Goods | undefined {
  const items = rejectedReturns.find((one) => one.refundId === refundId)?.items;
  const isOwed = debts.some((one) => one.refundId === refundId && one.state === 'failed');
  return items && { items, isDue: !isOwed };
}

export function goodsInstruction({ items, isDue }: Goods): string {
  const state = `${unitsInWords(items)} did not go back into stock, because the refund was rejected.`;
  return isDue
    ? `${state} Restock those units if you have them. If they have shipped or are to ship, acknowledge that instead.`
    : `${state} The order does not ship until they are restocked, as with the replacement.`;
}
