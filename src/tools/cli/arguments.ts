import { InvalidArgumentError } from 'commander';
import { ORDER_LIMITS } from '../../domain/limits.js';

/** Digits only: what looks like a number in another notation is a mistake. */
export function integer(min: number, max: number): (value: string) => number {
  return (value) => {
    const number = Number(value);
    if (/^[0-9]+$/.test(value) && number >= min && number <= max) return number;
    throw new InvalidArgumentError(`It must be an integer from ${min} to ${max}.`);
  };
}

/** A SKU that can be a URL path segment, which "." and ".." cannot. */
export function sku(value: string): string {
  const { skuLength } = ORDER_LIMITS;
  if (!/^\.{0,2}$/.test(value) && Array.from(value).length <= skuLength) return value;
  throw new InvalidArgumentError(`It must be 1 to ${skuLength} characters, and not "." or "..".`);
}
