/** Finds the rows that two stray quotes have joined into one cell, as from `"Best Dad mug` to `Pipe 12"`. */
import type { Finding } from './findings.js';
import type { Header, Row } from './spreadsheet.js';
import { OPENING } from './wrapped-cells.js';

/** The start of a count in a row's text, where it may be quoted and wrapped. */
const COUNT_START = new RegExp(String.raw`^\s*"?(?:${OPENING}"*)?-?\d`);

/** A real cell of several lines divides its row's separators among them. Joined rows each have all of theirs. */
export function swallowedRows(
  { line, cells, raw }: Row,
  header: Header,
  skuAt: number,
  countAt: number,
): readonly Finding[] {
  if (!cells.some((cell) => /[\r\n]/.test(cell) && cell.includes(header.delimiter))) return [];
  const [first = [], ...later] = raw
    .replaceAll(/^\s*[\r\n]|[\r\n]+$/g, '')
    .split(/\r\n?|\n/)
    .map((text) => text.split(header.delimiter));
  const isRow = (parts: readonly string[]): boolean =>
    [header.cells.length, first.length].includes(parts.length) &&
    COUNT_START.test(parts[countAt] ?? '');
  if (first.length <= Math.max(skuAt, countAt) || !later.some(isRow)) return [];
  const text = `a quote opens a cell that ends on line ${line + later.length}, so these lines are read as one row. If they are separate rows, remove the quote and import again`;
  return [{ line, sku: cells[skuAt] ?? '', text }];
}
