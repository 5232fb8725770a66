/** Amounts as people type them, in major units. The conversions work on digits, so nothing is rounded. */
import { decimalsOf } from '../domain/currencies.ts';

/** Thousands in groups of three, or India's groups of two before the last three. */
const GROUPED = /^[1-9]\d{0,2}([.,' ])(?:(?:\d{3}\1)*|(?:\d{2}\1)+)\d{3}$/;

/** Signs in local use that `Intl` does not give for English. */
const LOCAL_SIGNS: Readonly<Record<string, readonly string[]>> = {
  JPY: ['円'],
  CNY: ['元'],
  KRW: ['원'],
  CHF: ['Fr'],
  INR: ['Rs'],
};

/**
 * "19.9", "19,90" and "$ 19.90" USD are 1990.
 *
 * @throws RangeError that names the fix, if the text would need rounding or a guess.
 */
export function toMinorUnits(text: string, currency: string): number {
  const decimals = decimalsOf(currency);
  const number = withoutSign(plain(text), currency).replace(/(?<=\d)[.,][-–—]$/, '');
  const [, head = number, mark = '', tail = ''] = /^(.*)([.,])(\d*)$/.exec(number) ?? [];

  // The console itself writes a currency with three decimals as 1.050.
  const isOwnFormat = decimals === 3 && mark === '.';
  if (decimals > 0 && !isOwnFormat && /^[1-9]\d{0,2}[.,]\d{3}$/.test(number)) {
    const small = `${head}.${tail.slice(0, decimals)}`;
    const other = /[1-9]/.test(tail.slice(decimals)) ? `at most ${decimals} decimals` : small;
    throw new RangeError(`Amount ${number} is ambiguous. Write ${head}${tail}, or ${other}.`);
  }

  const hasFraction = !GROUPED.test(number) || (isOwnFormat && !head.includes(mark));
  const [whole, fraction] = hasFraction ? [head, tail] : [number, ''];
  const isWhole = /^\d*$/.test(whole) || GROUPED.test(whole);
  if (!isWhole || whole + fraction === '' || (hasFraction && mark && whole.includes(mark))) {
    const example = toMajorUnits(1050, currency);
    throw new RangeError(`Amount must be a number in ${currency}, such as ${example}.`);
  }
  if (/[1-9]/.test(fraction.slice(decimals))) {
    const allowed = decimals === 0 ? 'no' : `at most ${decimals}`;
    throw new RangeError(`Amount must have ${allowed} decimals in ${currency}.`);
  }
  const digits = whole.replace(/\D/g, '') + fraction.slice(0, decimals).padEnd(decimals, '0');
  if (!Number.isSafeInteger(Number(digits))) throw new RangeError('Amount is too large.');
  return Number(digits);
}

/** 1990 USD is "19.90". */
export function toMajorUnits(minor: number, currency: string): string {
  const decimals = decimalsOf(currency);
  const digits = String(minor).padStart(decimals + 1, '0');
  return decimals === 0 ? digits : `${digits.slice(0, -decimals)}.${digits.slice(-decimals)}`;
}

/** Turns full-width and Arabic digits, their separators and all kinds of spaces into ASCII. */
function plain(text: string): string {
  return (
    text
      // NFKC would turn 10² into 102.
      .replace(/\P{No}+/gu, (part) => part.normalize('NFKC'))
      .replace(/\p{Cf}/gu, '')
      .replace(/[٠-٩۰-۹]/g, (digit) => String(digit.charCodeAt(0) % 16))
      .replace(/[٫。]/g, '.')
      .replace(/[’٬]/g, "'")
      .trim()
  );
}

/** Removes the currency's own code or symbol from both ends. Another currency's stays, and is rejected. */
function withoutSign(text: string, currency: string): string {
  const [symbol = '', narrow = ''] = (['symbol', 'narrowSymbol'] as const).map(
    (currencyDisplay) =>
      new Intl.NumberFormat('en', { style: 'currency', currency, currencyDisplay })
        .formatToParts(0)
        .find(({ type }) => type === 'currency')?.value,
  );
  const signs = [currency, currency.slice(0, 2) + narrow, symbol, narrow];
  const sign = [...signs, ...(LOCAL_SIGNS[currency] ?? [])]
    .map((one) => plain(one).replace(/[$.]/g, '\\$&'))
    .join('|');
  // The dot of "kr. 50" belongs to the sign, and that of "$.50" to the number. "kr.50" could be either.
  const ends = `^(?:${sign})(?:\\.? +|(?<!\\p{L})|(?!\\.))| *(?:${sign})\\.?$`;
  return text.replace(new RegExp(ends, 'giu'), '');
}
