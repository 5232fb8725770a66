/** Amounts as people type them, in major units. The conversions work on digits, so nothing is rounded. */
import { decimalsOf } from '../domain/currencies.js';

/** "19.9" USD is 1990. @returns undefined unless the text is a whole number of minor units. */
export function toMinorUnits(text: string, currency: string): number | undefined {
  const decimals = decimalsOf(currency);
  // No comma: it separates thousands in some countries, and decimals in others.
  const [, whole = '', fraction = ''] = /^(\d*)(?:\.(\d*))?$/.exec(text.trim()) ?? [];
  if (whole + fraction === '' || /[1-9]/.test(fraction.slice(decimals))) return undefined;
  const minor = Number(whole + fraction.slice(0, decimals).padEnd(decimals, '0'));
  return Number.isSafeInteger(minor) ? minor : undefined;
}

/** 1990 USD is "19.90". */
export function toMajorUnits(minor: number, currency: string): string {
  const decimals = decimalsOf(currency);
  const digits = String(minor).padStart(decimals + 1, '0');
  return decimals === 0 ? digits : `${digits.slice(0, -decimals)}.${digits.slice(-decimals)}`;
}
