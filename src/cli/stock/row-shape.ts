/** Checks that a row's cells are in the columns that the header names. */
import { shown } from './findings.ts';
import type { Finding } from './findings.ts';
import type { Header, Row } from './spreadsheet.ts';

/** A wrapped cell at the start of a text, up to its closing quote. A doubled quote does not close it. */
const WRAPPED = /^="(?:[^"]|"")*"(?=,|$)/;

const TOO_MANY_CELLS = 'Quote a cell that has a separator, or remove the extra separator';

/** @throws Error that says what to fix. */
export function checkShape({ cells, raw }: Row, header: Header, mayBeShort: boolean): void {
  // A cell that CSV has quoted is whole. Its quotes are doubled in the file.
  const cut = cells.find((cell, at) => isCut(cell, cells, at) && raw.includes(cell));
  if (cut !== undefined)
    throw new Error(
      `a separator or a line break cuts a wrapped cell after ${shown(cut.slice(2))}. Remove the = before that cell`,
    );
  const width = header.cells.length;
  if (cells.slice(width).some(Boolean))
    throw new Error(`the row has more cells than the header. ${TOO_MANY_CELLS}`);
  if (cells.length < width && !mayBeShort)
    throw new Error(
      `the row has only ${cells.length} of the header’s ${width} cells. Add the missing cells, even if they are empty. Only if an export leaves out the empty cells at the end of a row, pass --sku-column, which turns this check off`,
    );
}

/** Whether a separator or a line break has cut a wrapped cell, as in `="Bowl, red"`. */
function isCut(cell: string, cells: Row['cells'], at: number): boolean {
  if (!cell.startsWith('="')) return false;
  if (cell === '="' || !cell.endsWith('"')) return true;
  // The cut may follow a doubled quote, as in ="Screen 24"", black".
  return cell.endsWith('""') && (WRAPPED.exec(cells.slice(at).join())?.[0] ?? cell) !== cell;
}

/** Extra empty cells are harmless only if every row has them. */
export function unevenRows(
  longRows: readonly (Omit<Finding, 'text'> & { width: number })[],
  shortest: Row,
): readonly Finding[] {
  const text = `the row has more cells than the header, and than line ${shortest.line}. ${TOO_MANY_CELLS}`;
  return longRows
    .filter(({ width }) => width > shortest.cells.length)
    .map(({ line, sku }) => ({ line, sku, text }));
}
