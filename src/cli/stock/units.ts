/** How a stock file writes a count. */
import { STOCK_LIMITS } from '../../domain/limits.ts';
import { shown } from './findings.ts';
import { ENCODING_ADVICE } from './text-file.ts';

/** What the cells of a column prove. Each map has a sentence for each separator. */
export interface Separators {
  readonly decimals: Map<string, string>;
  readonly groups: Map<string, string>;
  /** How `unitsIn` has read ambiguous counts, and why. */
  readonly readings: Map<string, string>;
}

/** WooCommerce writes `parent` for a variation that has no stock of its own, and Shopify `not stocked`. */
export const NO_COUNT = /^(?:|parent|not stocked)$/i;

/** 2.000 can mean 2 or 2000. */
const AMBIGUOUS = /^([1-9]\d{0,2})([.,])(\d{3})$/;
const UNGROUPED = /^(?<whole>\d+)(?:(?<decimal>[.,])(?<fraction>\d+))?$/;
const GROUPED =
  /^(?<whole>[1-9]\d{0,2}(?<group>[ '’.,])\d{3}(?:\k<group>\d{3})*)(?:(?!\k<group>)(?<decimal>[.,])(?<fraction>\d+))?$/;

/** An export may put an apostrophe before the minus, so that a spreadsheet sees no formula. */
const MINUS = /^'?[-−]/;

const textOf = (cell: string): string =>
  cell
    .normalize('NFKC')
    .trim()
    .replace(/^\+(?=\d)/, '');

const partsOf = (digits: string): Partial<Record<string, string>> | undefined =>
  (UNGROUPED.exec(digits) ?? GROUPED.exec(digits))?.groups;

export const isNegative = (cell: string): boolean =>
  MINUS.test(textOf(cell)) && partsOf(withoutMinus(cell)) !== undefined;

export const withoutMinus = (cell: string): string => textOf(cell).replace(MINUS, '');

/** Adds what a cell proves. 0.000 and 1234.000 can only have decimals, and 1.234.567 only groups. */
export function noteSeparators(line: number, cell: string, { decimals, groups }: Separators): void {
  const digits = withoutMinus(cell);
  // A padded number such as 002.000 can have either.
  if (AMBIGUOUS.test(digits) || /^0\d/.test(digits)) return;
  const { decimal, group } = partsOf(digits) ?? {};
  if (decimal !== undefined && !decimals.has(decimal))
    decimals.set(decimal, `${shown(cell)} on line ${line} has "${decimal}" before decimals`);
  if (group !== undefined && !groups.has(group))
    groups.set(group, `${shown(cell)} on line ${line} has "${group}" between thousands`);
}

/** Reads a whole number, with or without groups and zero decimals. @throws Error that says what to fix. */
export function unitsIn(cell: string, separators: Separators): number {
  if (cell.includes('\ufffd')) throw new Error(`the count has invalid bytes. ${ENCODING_ADVICE}`);
  const text = textOf(cell);
  const { whole, fraction = '' } = partsOf(unambiguous(text, separators)) ?? {};
  const digits = /^0*$/.test(fraction) ? whole?.replaceAll(/\D/g, '') : undefined;
  // R writes 1e+05, and 4.5E+01 shows all its digits. A spreadsheet's 1.23E+05 may be rounded, and is rejected.
  const [, shownDigits, exponent] = /^\d(?:\.(\d+))?e\+(\d+)$/i.exec(text) ?? [];
  const isExact = Number(exponent) <= (shownDigits?.length ?? Infinity);
  const units = Number(isExact ? text : digits);
  if (Number.isInteger(units) && units <= STOCK_LIMITS.units) return units;
  throw new Error(
    `available must be a whole number from 0 to ${STOCK_LIMITS.units}, not ${shown(cell)}`,
  );
}

/** @returns the number in a form in which a single separator starts decimals. */
function unambiguous(text: string, { decimals, groups, readings }: Separators): string {
  const [, before = '', separator, after = ''] = AMBIGUOUS.exec(text) ?? [];
  if (separator === undefined) return text;
  const isDecimal = decimals.has(separator);
  const [proofs, others] = isDecimal ? [decimals, groups] : [groups, decimals];
  const proof = proofs.get(separator);
  // A column with two decimal separators, or two group separators, mixes formats and proves nothing.
  if (proof === undefined || proofs.size > 1 || others.has(separator)) {
    const decimal = after === '000' ? before : `${before} and a fraction`;
    throw new Error(
      `available is ambiguous: ${shown(text)} can mean ${decimal}, or ${before}${after}. Write the whole number that you mean`,
    );
  }
  const units = isDecimal ? before : before + after;
  if (!readings.has(separator))
    readings.set(
      separator,
      `Counts such as ${shown(text)} are read as ${units}, because ${proof}.`,
    );
  return isDecimal ? text : units;
}
