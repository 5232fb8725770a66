/** The file that `stock list` writes and `stock import` reads. */
import { stringify } from 'csv-stringify/sync';
import type { Stock } from '../../services/inventory/stock.js';
import { reasonOf } from '../../util/reason-of.js';
import { usageError } from '../exit-codes.js';
import { NEEDS_QUOTES } from '../formulas.js';
import { cellOf } from './cells.js';
import { COLUMNS_ADVICE, createCountReader } from './counts.js';
import type { Counts } from './counts.js';
import { columnName, findHeader, readRows } from './spreadsheet.js';
import { readTextFile, WESTERN } from './text-file.js';

export interface FileOptions {
  readonly encoding?: string;
  readonly skuColumn?: string;
  readonly availableColumn?: string;
}

export interface StockFile extends Counts {
  /** The encoding, if it is a guess. */
  readonly guess: string | undefined;
}

const COLUMNS = ['sku', 'available'] as const;

/** Without a byte order mark, Excel reads UTF-8 as the machine's code page. */
export const stockCsv = (items: readonly Stock[]): string =>
  stringify([COLUMNS, ...items.map(({ sku, available }) => [cellOf(sku), available])], {
    bom: items.some(({ sku }) => /[^ -~]/.test(sku)),
    quoted_match: NEEDS_QUOTES,
  });

/** Tabs separate the columns, so that `import` accepts it too. The SKU is last, because its width varies. */
export function stockTable(items: readonly Stock[]): string {
  const row = (sku: string, ...numbers: readonly (number | string)[]): string =>
    numbers.map((number) => `${String(number).padStart(10)}\t`).join('') +
    stringify([[cellOf(sku)]], { quoted_match: NEEDS_QUOTES });
  const rows = items.map((one) => row(one.sku, one.available, one.reserved, one.onHand));
  return row('SKU', 'AVAILABLE', 'RESERVED', 'ON HAND') + rows.join('');
}

/** @throws CommandFailure that names the bad rows. */
export async function readStockFile(
  file: string,
  options: FileOptions,
  note: (line: string) => void,
): Promise<StockFile> {
  const { encoding, skuColumn = COLUMNS[0], availableColumn = COLUMNS[1] } = options;
  const namesColumn = (options.skuColumn ?? options.availableColumn) !== undefined;
  const isShopExport = options.availableColumn !== undefined;
  const columns = [skuColumn, availableColumn];
  if (new Set(columns.map(columnName).filter(Boolean)).size < columns.length)
    throw usageError('--sku-column and --available-column must name two different columns.');
  try {
    return await readTextFile(file, encoding, async (text, guess) => {
      if (guess) note(`${file} is not UTF-8, so it is read as ${guess}. See --encoding.`);
      const header = await findHeader(text, columns);
      if (header === undefined)
        throw new Error(
          `It has no header row with the columns ${columns.join(' and ')}.\n${COLUMNS_ADVICE}`,
        );
      const mustLookWestern = guess === WESTERN;
      const layout = {
        skuColumn,
        availableColumn,
        skipsRowsWithoutSku: namesColumn,
        skipsRowsWithoutCount: isShopExport,
        // In the format of `stock list`, -2 may be a typo, or be meant as a change.
        acceptsNegatives: isShopExport,
        unmarksNumbers: namesColumn,
        mustLookWestern,
      };
      const counts = await readRows(text, header, () => createCountReader(header, layout));
      return { ...counts, guess };
    });
  } catch (error) {
    throw usageError(`${file} was not imported, and nothing changed.`, reasonOf(error));
  }
}
