import { decimalsOf } from './currencies.ts';

/** Formatters are cached: each is slow to create, and holds memory that the garbage collector does not count. */
const formats = new Map<string, Intl.NumberFormat>();

/** 4500 USD is "$45.00". @param locale `[]` is the reader's own. */
export function formatMoney(
  amountMinor: number | bigint,
  currency: string,
  locale: Intl.LocalesArgument = 'en-US',
): string {
  const decimals = decimalsOf(currency);
  const fraction = { minimumFractionDigits: decimals, maximumFractionDigits: decimals };
  // The amount is passed as text, because a division would round the largest amounts.
  const amount = `${amountMinor}e-${decimals}` as Intl.StringNumericLiteral;
  const name = `${currency} ${String(locale)}`;
  const format =
    formats.get(name) ??
    new Intl.NumberFormat(locale, { style: 'currency', currency, ...fraction });
  // oxlint-disable-next-line local/no-module-state -- A formatter depends on nothing but its name.
  formats.set(name, format);
  return format.format(amount);
}

export const totalOf = (parts: readonly { readonly amount: number }[]): number =>
  parts.reduce((sum, { amount }) => sum + amount, 0);
