/** Finds a row in which a separator inside a name has moved another number into the count's column. */
import type { Finding } from './findings.js';
import type { Header, RowReader } from './spreadsheet.js';

/** Only for rows whose surplus cells are empty. Any other surplus is an error. */
export function createShiftedCountFinder(
  header: Header,
  skuAt: number,
  countAt: number,
): RowReader<readonly Finding[]> {
  const found: (Finding & { width: number })[] = [];
  let rows = 0;
  let leastWidth = Infinity;
  return {
    add({ line, cells }) {
      const width = cells.length;
      rows += 1;
      leastWidth = Math.min(leastWidth, width);
      const surplus = Math.max(0, width - header.cells.length);
      const later = cells
        .slice(countAt + 1, countAt + 1 + surplus)
        .find((cell) => /^\d+$/.test(cell.trim()));
      if (countAt === 0 || later === undefined) return;
      const text = `available is read as ${cells[countAt]?.trim() ?? ''}, but the row has more cells than the header. If you meant ${later.trim()}, quote the cell that has a separator`;
      found.push({ line, sku: cells[skuAt] ?? '', text, width });
    },
    // Some programs end every row with a separator.
    finish: () => found.filter(({ width }) => rows === 1 || width > leastWidth),
  };
}
