/** Finds the rows that have the right number of cells, but may not mean what they are read as. */
import { hash } from 'node:crypto';
import { STOCK_LIMITS } from '../../domain/limits.ts';
import { unwrapped } from './cells.ts';
import type { Finding } from './findings.ts';
import type { Header, Row } from './spreadsheet.ts';
import { NO_COUNT } from './units.ts';

/** A count as exports write it. A number with two decimals is more likely a price. */
const COUNT = /^-?\d+(?:[.,]000)?$/;
const NUMBER = /^[\s"=]*-?\d/;

/** In these columns, a number of three digits is no surprise. */
const OF_NUMBERS = /price|cost|weight|grams|reserved|committed|incoming|on.?hand|quantity|qty/i;

export function createDoubtFinder(
  { delimiter, cells: names }: Header,
  skuAt: number,
  countAt: number,
  options: { readonly sumRows?: boolean },
): { add: (row: Row) => void; finish: () => readonly Finding[] } {
  const doubts: Finding[] = [];
  /** Rows such as `NAIL,1,250`, which are doubtful unless the next column holds numbers. */
  const splits: Finding[] = [];
  /** The first row, if a moved count would explain its extra cells. It is doubtful if it is the only row. */
  const moves: Finding[] = [];
  /** The line of each row, by its hash. Two warehouses may have the same row only if it has no further column. */
  const lineOf = new Map<string, number>();
  const seen = { rows: 0, longSplits: 0, numbers: false, text: false };

  /** Two stray quotes join rows, so even the first line is a whole row. A real cell of several lines divides one row. */
  function swallowedLines({ cells, raw }: Row): number {
    if (!cells.some((cell) => /[\r\n]/.test(cell) && cell.includes(delimiter))) return 0;
    const lines = raw.replaceAll(/^\s*[\r\n]|[\r\n]$/g, '').split(/\r\n?|\n/);
    const [first = [], ...later] = lines.map((text) => text.split(delimiter));
    const isRow = (parts: readonly string[]): boolean => {
      const count = parts[countAt] ?? '';
      if ([names.length, first.length].includes(parts.length)) return NUMBER.test(count);
      // A row with a stray quote is not quoted, so its name may have separators too.
      return parts.length > names.length && COUNT.test(count);
    };
    const [own = '', fromEnd = ''] = [countAt, countAt - names.length].map((at) => first.at(at));
    const hasCount = NUMBER.test(own) || NUMBER.test(fromEnd) || NO_COUNT.test(own);
    const isFull = first.length >= Math.min(names.length, cells.length);
    // A row may lack its last cells, but so does a text. That one needs a plain count.
    const isWhole = isFull ? hasCount : COUNT.test(own);
    return isWhole && later.some(isRow) ? later.length : 0;
  }

  /** In a name, a space follows the comma. A program that writes one after each separator also does so after the count. */
  function isSpacedLikeName({ raw }: Row): boolean {
    const cells = raw.replaceAll(/"[^"]*"/g, '""').split(delimiter);
    const spaced = cells.map((cell) => /^ \S/.test(cell));
    // A space after the SKU is no sign of a split name.
    if (skuAt + 1 < countAt) spaced[skuAt + 1] = false;
    return spaced.slice(1, countAt + 1).includes(true) && spaced[countAt + 1] === false;
  }

  function add(row: Row): void {
    if (doubts.length > STOCK_LIMITS.importRows) return;
    const { line, cells } = row;
    const [count = '', next = ''] = cells.slice(countAt);
    const sku = unwrapped(cells[skuAt] ?? '');
    const swallowed = swallowedLines(row);
    if (swallowed > 0) {
      const text = `a quote opens a cell that ends on line ${line + swallowed}, so these lines are read as one row. If they are separate rows, remove the quote`;
      doubts.push({ line, sku, text });
    }
    if (sku === '') return;
    seen.rows += 1;
    if (options.sumRows && names.length > 2 && /^[^-−]*[1-9]/.test(count)) {
      const twin = lineOf.getOrInsert(hash('sha1', JSON.stringify(cells)), line);
      const text = `the row repeats line ${twin} in every cell, so its count would be added twice. Remove it`;
      if (twin !== line) doubts.push({ line, sku, text });
    }
    const extra = Math.max(cells.length - names.length, 0);
    const isSpaced = COUNT.test(unwrapped(next)) && isSpacedLikeName(row);
    const mayBeSplit = delimiter === ',' && (countAt + 1 !== skuAt || next === '000');
    const isSplit = mayBeSplit && /^\+?[1-9]\d{0,2},\d{3}(?:\.0+)?$/.test(`${count},${next}`);
    const later = cells
      .slice(countAt + 1, countAt + 1 + extra)
      .find((cell) => COUNT.test(unwrapped(cell)));
    if (isSpaced || (seen.rows === 1 && later !== undefined && countAt > 0)) {
      const text = `available is read as ${unwrapped(count) || 'empty'}, but a separator in another cell may have moved it. If you meant ${unwrapped(later ?? next)}, quote that cell`;
      (isSpaced ? doubts : moves).push({ line, sku, text });
    }
    if (isSplit) {
      const text = `available is read as ${count}. If you meant ${count},${next}, write it without the comma`;
      (next.startsWith('0') ? doubts : splits).push({ line, sku, text });
      if (extra > 0) seen.longSplits += 1;
    } else if (/^-?[\d.]+$/.test(next)) seen.numbers = true;
    else if (next !== '') seen.text = true;
  }

  function finish(): readonly Finding[] {
    const holdsNumbers = OF_NUMBERS.test(names[countAt + 1] ?? '') || (seen.numbers && !seen.text);
    const areSplit = !holdsNumbers || seen.longSplits === seen.rows;
    return [...doubts, ...(areSplit ? splits : []), ...(seen.rows === 1 ? moves : [])];
  }

  return { add, finish };
}
