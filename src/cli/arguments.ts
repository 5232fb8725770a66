import { InvalidArgumentError } from 'commander';
import { LARGEST_AMOUNT, ORDER_LIMITS } from '../domain/limits.ts';
import type { OrderItem } from '../domain/order.ts';
import { parseIdempotencyKey } from '../saga/model/index.ts';

/** Accepts only digits, so `1e3` and `0x10` are errors. */
export function integer(min: number, max: number, hint = ''): (value: string) => number {
  return (value) => {
    const number = Number(value);
    if (/^[0-9]+$/.test(value) && number >= min && number <= max) return number;
    throw new InvalidArgumentError(`It must be an integer from ${min} to ${max}.${hint}`);
  };
}

export const minorUnits = (min: number): ((value: string) => number) =>
  integer(min, LARGEST_AMOUNT, ' Amounts are in minor units: 1050 is 10.50 EUR, or 1050 JPY.');

export function seconds(value: string): number {
  if (/^[0-9]+$/.test(value)) return Number(value);
  throw new InvalidArgumentError('It must be a whole number of seconds.');
}

/** A SKU that can be a URL path segment, which "." and ".." cannot. */
export function sku(value: string): string {
  const { skuLength } = ORDER_LIMITS;
  if (!/^\.{0,2}$/.test(value) && Array.from(value).length <= skuLength) return value;
  throw new InvalidArgumentError(`It must be 1 to ${skuLength} characters, and not "." or "..".`);
}

export function idempotencyKey(value: string): string {
  if (parseIdempotencyKey(value) !== undefined) return value;
  throw new InvalidArgumentError('It must be 1 to 255 visible ASCII characters.');
}

/** Adds one `key=value` to the earlier pairs. The value may be empty, and may contain "=". */
export function collectMetadata(
  pair: string,
  earlier: Readonly<Record<string, string>> = {},
): Readonly<Record<string, string>> {
  const at = pair.indexOf('=');
  if (at < 1) throw new InvalidArgumentError('It must be key=value.');
  const key = pair.slice(0, at);
  if (Object.hasOwn(earlier, key)) throw new InvalidArgumentError('Its key is given twice.');
  return { ...earlier, [key]: pair.slice(at + 1) };
}

/** Adds one `SKU` or `SKU=2` to the earlier items. */
export function collectItems(
  value: string,
  items: readonly OrderItem[] = [],
): readonly OrderItem[] {
  const [, sku = '', quantity = '1'] = /^(.+?)(?:=([0-9]+))?$/.exec(value) ?? [];
  if (sku === '' || sku.endsWith('='))
    throw new InvalidArgumentError('It must be a SKU with an optional quantity, as in SKU=2.');
  return [...items, { sku, quantity: integer(1, ORDER_LIMITS.quantity)(quantity) }];
}
