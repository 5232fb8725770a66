/** Sums and differences of lists of units. A list names each SKU once. */
import type { OrderItem } from './order.ts';

type Items = readonly OrderItem[];

function totalsOf(items: Items): Map<string, number> {
  const totals = new Map<string, number>();
  for (const { sku, quantity } of items) totals.set(sku, (totals.get(sku) ?? 0) + quantity);
  return totals;
}

/** Adds up the quantities of each SKU that is repeated. */
export const totalUnits = (items: Items): OrderItem[] =>
  [...totalsOf(items)].map(([sku, quantity]) => ({ sku, quantity }));

/** The units of `items` that `taken` does not cover, in the order of `items`. `taken` may repeat a SKU. */
export function withoutUnits(items: Items, taken: Items): OrderItem[] {
  const totals = totalsOf(taken);
  return items
    .map(({ sku, quantity }) => ({ sku, quantity: quantity - (totals.get(sku) ?? 0) }))
    .filter(({ quantity }) => quantity > 0);
}

/** The units of `items` that `others` has too. */
export const commonUnits = (items: Items, others: Items): OrderItem[] =>
  withoutUnits(items, withoutUnits(items, others));

/** Whether two lists have the same units, in any order. */
export const areSameUnits = (one: Items, other: Items): boolean =>
  one.length === other.length &&
  withoutUnits(one, other).length === 0 &&
  withoutUnits(other, one).length === 0;

/** "2 × BOOK, 1 × PEN". */
export const unitsInWords = (items: Items): string =>
  items.map(({ sku, quantity }) => `${quantity} × ${sku}`).join(', ');
