/** What a service may report about its step. It goes into every later write of the order, and into its history. */
import type { Body } from './response.ts';

const MAX_DETAILS_BYTES = 2_048;

/** Says why a value is unusable, such as "is not an object". @returns undefined for a usable one. */
export type FlawOf = (value: unknown) => string | undefined;

/** Says why a value cannot be a declared detail, or returns undefined. */
export function flawOfValue(value: unknown): string | undefined {
  if (Buffer.byteLength(JSON.stringify(value)) > MAX_DETAILS_BYTES)
    return `has more than ${MAX_DETAILS_BYTES} bytes`;
  return flawOfParts(value);
}

function flawOfParts(value: unknown): string | undefined {
  if (typeof value === 'string' && (value.includes('\0') || !value.isWellFormed()))
    return 'has a character that Postgres cannot store';
  if (typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER)
    return 'has a number that loses digits; send it as a string';
  if (typeof value !== 'object' || value === null) return undefined;
  return Object.entries(value as Body)
    .flat()
    .map(flawOfParts)
    .find(Boolean);
}

/** The stricter checks for the two fields of a service in `ORDER_CHECKS` or `ORDER_STEPS`. */
export const SHOP_FIELD_FLAWS = {
  details: (value) =>
    typeof value === 'object' && !Array.isArray(value) ? flawOfValue(value) : 'is not an object',
  code: (value) =>
    typeof value === 'string' && /^\P{C}{1,255}$/u.test(value)
      ? undefined
      : 'is not a string of 1 to 255 printable characters',
} satisfies Record<string, FlawOf>;
