/** How a stock file writes a SKU, and any cell that a spreadsheet must keep as text. */
import { ORDER_LIMITS } from '../../domain/limits.ts';
import { escapeFormulas, unescapeFormulas } from '../formulas.ts';
import { ENCODING_ADVICE } from './text-file.ts';

/** What a spreadsheet makes of a long number, adds below a table or cannot decode. An apostrophe before it marks a real SKU. */
const ARTEFACT =
  /^'*(?:\d(?:[.,]\d+)?E\+\d+|(?:grand )?totals?:?|#(?:N\/A|REF!|VALUE!|NAME\?))$|\ufffd/i;

export interface SkuCell {
  readonly sku: string;
  /** Whether a spreadsheet seems to have made the cell. */
  readonly isArtefact: boolean;
  /** Whether Shopify's apostrophe was removed. Shopify writes 70312 as '70312, to keep it text. */
  readonly wasMarked: boolean;
}

export const cellOf = (sku: string): string =>
  (ARTEFACT.test(sku) ? "'" : '') + escapeFormulas(sku);

/** Exports wrap a cell as in ="007". CSV does not count that as quoting. */
export const unwrapped = (cell: string): string => cell.replace(/^="(.*)"$/, '$1');

/** @throws Error that says what to fix. */
export function skuIn(cell: string, unmarksNumbers: boolean): SkuCell {
  const { skuLength } = ORDER_LIMITS;
  const text = unwrapped(cell);
  const looksMade = text === cell && ARTEFACT.test(cell);
  const isEscaped = looksMade && cell.startsWith("'");
  if (cell.includes('\0') || (cell.includes('\ufffd') && !isEscaped))
    throw new Error(`the SKU has invalid bytes. ${ENCODING_ADVICE}`);
  const wasMarked = unmarksNumbers && /^'\d+$/.test(cell);
  const sku = unescapeFormulas(isEscaped || wasMarked ? text.slice(1) : text);
  if (sku === '' || Array.from(sku).length > skuLength)
    throw new Error(`sku must have 1 to ${skuLength} characters`);
  return { sku, isArtefact: looksMade && !isEscaped, wasMarked };
}
