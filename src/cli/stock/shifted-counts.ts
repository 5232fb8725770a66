/** Finds a row in which a separator inside a name has moved another number into the count's column. */
import type { Finding } from './findings.js';
import type { Header, RowReader } from './spreadsheet.js';

/** A count as exports write it. A number with two decimals is more likely a price. */
const COUNT = /^-?\d+(?:[.,]000)?$/;

/** Looks for shifted counts in the rows that are imported or skipped. A surplus cell that is not empty is an error. */
export function createShiftedCountFinder(
  header: Header,
  skuAt: number,
  countAt: number,
): RowReader<readonly Finding[]> {
  const found: (Finding & { width: number; hasSpace: boolean })[] = [];
  let rows = 0;
  let leastWidth = Infinity;

  /** In a name, a space follows the comma. A program that writes one after each separator also does so after the count. */
  function isSpacedLikeName(raw: string): boolean {
    const spaced = raw
      .replaceAll(/"[^"]*"/g, '""')
      .split(header.delimiter)
      .map((cell) => /^ \S/.test(cell));
    return spaced.slice(1, countAt + 1).includes(true) && spaced[countAt + 1] === false;
  }

  return {
    add({ line, cells, raw }) {
      const width = cells.length;
      rows += 1;
      leastWidth = Math.min(leastWidth, width);
      const hasSpace = COUNT.test(cells[countAt + 1] ?? '') && isSpacedLikeName(raw);
      const surplus = Math.max(hasSpace ? 1 : 0, width - header.cells.length);
      const later = cells
        .slice(countAt + 1, countAt + 1 + surplus)
        .find((cell) => COUNT.test(cell.trim()));
      if (countAt === 0 || later === undefined) return;
      const count = cells[countAt]?.trim() || 'empty';
      const text = `available is read as ${count}, but a separator in another cell may have moved it. If you meant ${later.trim()}, quote that cell`;
      found.push({ line, sku: cells[skuAt] ?? '', text, width, hasSpace });
    },
    // Some programs end every row with a separator.
    finish: () =>
      found.filter(({ width, hasSpace }) => hasSpace || rows === 1 || width > leastWidth),
  };
}
