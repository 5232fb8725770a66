/** How a stock file writes a SKU and a count. Each reader throws an Error that says what to fix. */
import { ORDER_LIMITS, STOCK_LIMITS } from '../../domain/limits.js';
import { escapeFormulas, unescapeFormulas } from '../formulas.js';
import { shown } from './findings.js';

/** What a spreadsheet makes of a long number, adds below a table or cannot decode. An apostrophe before it marks a real SKU. */
const SUSPECT =
  /^'*(?:\d(?:[.,]\d+)?E\+\d+|(?:grand )?totals?:?|#(?:N\/A|REF!|VALUE!|NAME\?))$|\ufffd/i;

/** Accents and a few signs among ASCII. Another code page read as this one gives longer runs, or other signs. */
const LOOKS_WESTERN = /^(?=.*[a-z0-9])(?:[ -~]|[À-ÿŒœŠšŽž€°½®™–’]{1,2}(?![^ -~]))*$/i;

export const cellOf = (sku: string): string => (SUSPECT.test(sku) ? "'" : '') + escapeFormulas(sku);

export function skuIn(cell: string, mustLookWestern: boolean): string {
  const { skuLength } = ORDER_LIMITS;
  const isSuspect = SUSPECT.test(cell);
  const isMarked = isSuspect && cell.startsWith("'");
  const isForeign = mustLookWestern && /[^ -~]/.test(cell) && !LOOKS_WESTERN.test(cell);
  if (isForeign || cell.includes('\0') || (cell.includes('\ufffd') && !isMarked))
    throw new Error('the encoding is unclear. Save the file as UTF-8, or pass --encoding');
  if (isSuspect && !isMarked)
    throw new Error(`a spreadsheet seems to have made this. If it is a SKU, write '${cell}`);
  // Exports write ="007" to keep the zeros.
  const sku = unescapeFormulas(isMarked ? cell.slice(1) : cell.replace(/^="(.*)"$/, '$1'));
  if (sku !== '' && Array.from(sku).length <= skuLength) return sku;
  throw new Error(`sku must have 1 to ${skuLength} characters`);
}

/** A whole number, with or without groups of three digits and zero decimals. */
export function unitsIn(cell: string): number {
  const text = cell.normalize('NFKC').trim();
  const [, before, after] = /^\+?([1-9]\d{0,2})[.,](\d{3})$/.exec(text) ?? [];
  if (before !== undefined && after !== undefined) {
    const decimal = after === '000' ? before : `${before} and a fraction`;
    throw new Error(
      `available is ambiguous: ${shown(cell)} can mean ${decimal}, or ${before}${after}. Write the whole number that you mean`,
    );
  }
  const [, whole] =
    /^\+?(\d+)(?:[.,]0+)?$/.exec(text) ??
    /^\+?([1-9]\d{0,2}([ '’.,])\d{3}(?:\2\d{3})*)(?:(?!\2)[.,]0+)?$/.exec(text) ??
    [];
  // R writes 1e+05. A spreadsheet's 1.23E+05 may be rounded, and is rejected.
  const units = Number(/^\de\+\d+$/i.test(text) ? text : whole?.replaceAll(/\D/g, ''));
  if (units <= STOCK_LIMITS.units) return units;
  throw new Error(
    `available must be a whole number from 0 to ${STOCK_LIMITS.units}, not ${shown(cell)}`,
  );
}
