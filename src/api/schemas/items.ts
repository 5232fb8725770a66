/** The units that an order or a return names. */
import { Type } from 'typebox';
import type { TArrayOptions } from 'typebox';
import { ORDER_LIMITS } from '../../domain/limits.ts';
import type { OrderItem } from '../../domain/order.ts';
import type { JsonPath } from '../hooks/card-data.ts';
import { invalid } from '../problems.ts';
import { closed, optional, text } from './common.ts';

export const itemList = (options: TArrayOptions) =>
  optional(
    Type.Array(
      Type.Object(
        {
          sku: text(ORDER_LIMITS.skuLength, 'The product. Each SKU may appear once.'),
          quantity: Type.Integer({ minimum: 1, maximum: ORDER_LIMITS.quantity }),
        },
        closed,
      ),
      { minItems: 1, maxItems: ORDER_LIMITS.items, uniqueItems: true, ...options },
    ),
  );

/** A shop makes its own SKUs and order numbers, and some look like card numbers. */
export const isShopId = (path: JsonPath): boolean =>
  /^(?:items,\d+,sku|reference)$/.test(path.join());

export function requireDistinctSkus(items: readonly OrderItem[] = []): void {
  const seen = new Set<string>();
  for (const [index, { sku }] of items.entries()) {
    if (seen.has(sku))
      throw invalid(`body/items/${index}/sku repeats a SKU: add up its quantities.`);
    seen.add(sku);
  }
}

/** A fixed field order, or a service could take a retry for another request. */
export const inFieldOrder = (items: readonly OrderItem[]): OrderItem[] =>
  items.map(({ sku, quantity }) => ({ sku, quantity }));
