/** The file that `stock list` writes and `stock import` reads. */
import { stringify } from 'csv-stringify/sync';
import { exportMark } from '../../domain/stock-counts.ts';
import type { Stock } from '../../services/inventory/stock.ts';
import { NEEDS_QUOTES } from '../formulas.ts';
import { cellOf } from './cells.ts';
import { COLUMNS, COLUMNS_ADVICE, readCounts } from './counts.ts';
import type { Counts, TableOptions } from './counts.ts';
import { columnName, findHeader } from './spreadsheet.ts';
import { ENCODING_ADVICE, readText } from './text-file.ts';

export interface FileOptions extends TableOptions {
  readonly encoding?: string;
}

/** Without a byte order mark, Excel reads UTF-8 as the machine's code page. */
export function stockCsv(items: readonly Stock[], at: Date): string {
  const rows = items.map((one) => [cellOf(one.sku), one.available, exportMark(one, at)]);
  return stringify([[COLUMNS.sku, COLUMNS.available, COLUMNS.reserved], ...rows], {
    bom: items.some(({ sku }) => /[^ -~]/.test(sku)),
    quoted_match: NEEDS_QUOTES,
  });
}

/** Tabs separate the columns, so that `import` accepts it too. The SKU is last, because its width varies. */
export function stockTable(items: readonly Stock[], at: Date): string {
  const names = ['AVAILABLE', COLUMNS.reserved.toUpperCase().padStart(38), 'ON HAND'];
  const row = (sku: string, ...numbers: readonly (number | string)[]): string =>
    names.map((name, n) => `${String(numbers[n]).padStart(Math.max(name.length, 10))}\t`).join('') +
    stringify([[cellOf(sku)]], { quoted_match: NEEDS_QUOTES });
  const rows = items.map((one) => row(one.sku, one.available, exportMark(one, at), one.onHand));
  return row('SKU', ...names) + rows.join('');
}

/** @throws Error that names the bad rows. */
export async function readStockFile(file: string, options: FileOptions): Promise<Counts> {
  const columns = [options.skuColumn ?? COLUMNS.sku, options.availableColumn ?? COLUMNS.available];
  if (new Set(columns.map(columnName).filter(Boolean)).size < columns.length)
    throw new Error('--sku-column and --available-column must name two different columns.');
  const text = await readText(file, options.encoding);
  const header = findHeader(text.top, columns);
  if (header !== undefined) return readCounts(text, header, options);
  const lines = text.top.split(/\r\n?|\n/);
  const badAt = lines.findIndex((line) => line.includes('\ufffd') || line.includes('\0'));
  const badBytes = `line ${badAt + 1} has invalid bytes. ${ENCODING_ADVICE}.\n`;
  throw new Error(
    `It has no header row with the columns ${columns.join(' and ')}. If it is a workbook, save it as CSV.\n${badAt < 0 ? '' : badBytes}${COLUMNS_ADVICE}`,
  );
}
