/** How a stock file writes a SKU. */
import { ORDER_LIMITS } from '../../domain/limits.js';
import { escapeFormulas, unescapeFormulas } from '../formulas.js';

/** What a spreadsheet makes of a long number, adds below a table or cannot decode. An apostrophe before it marks a real SKU. */
const SUSPECT =
  /^'*(?:\d(?:[.,]\d+)?E\+\d+|(?:grand )?totals?:?|#(?:N\/A|REF!|VALUE!|NAME\?))$|\ufffd/i;

/** Accents and a few signs among ASCII. Another code page read as this one gives longer runs, or other signs. */
const LOOKS_WESTERN = /^(?=.*[a-z0-9])(?:[ -~]|[À-ÿŒœŠšŽž€°½®™–’]{1,2}(?![^ -~]))*$/i;

export const cellOf = (sku: string): string => (SUSPECT.test(sku) ? "'" : '') + escapeFormulas(sku);

/**
 * @param wasWrapped whether the file has the cell as `="…"`, which no spreadsheet makes by accident.
 * @throws Error that says what to fix.
 */
export function skuIn(cell: string, mustLookWestern: boolean, wasWrapped: boolean): string {
  const { skuLength } = ORDER_LIMITS;
  const isSuspect = !wasWrapped && SUSPECT.test(cell);
  const isMarked = isSuspect && cell.startsWith("'");
  const isForeign = mustLookWestern && /[^ -~]/.test(cell) && !LOOKS_WESTERN.test(cell);
  if (isForeign || cell.includes('\0') || (cell.includes('\ufffd') && !isMarked))
    throw new Error('the encoding is unclear. Save the file as UTF-8, or pass --encoding');
  if (isSuspect && !isMarked)
    throw new Error(`a spreadsheet seems to have made this. If it is a SKU, write '${cell}`);
  const sku = unescapeFormulas(isMarked ? cell.slice(1) : cell);
  if (sku !== '' && Array.from(sku).length <= skuLength) return sku;
  throw new Error(`sku must have 1 to ${skuLength} characters`);
}
