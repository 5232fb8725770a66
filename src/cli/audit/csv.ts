/** Writes the CSV files of `audit`, so that they are safe to open in a spreadsheet. */
import { open } from 'node:fs/promises';
import { stringify } from 'csv-stringify/sync';
import { reasonOf } from '../../util/reason-of.ts';
import { usageError } from '../exit-codes.ts';
import { escapeFormulas } from '../formulas.ts';

type Cell = string | number | null | undefined;

/** The cell of each column, by its heading. */
export type CsvColumns<Row> = Readonly<Record<string, (row: Row) => Cell>>;

/** Without it, Excel reads UTF-8 as the machine's code page. */
const BYTE_ORDER_MARK = '\ufeff';

export interface CsvFile<Row> {
  readonly write: (rows: readonly Row[]) => Promise<void>;
  readonly close: () => Promise<void>;
}

/**
 * Creates or replaces the file. It and its methods throw a CommandFailure if it cannot be written.
 *
 * @param option the option that has named the file, such as `--csv`.
 */
export async function openCsv<Row>(
  option: string,
  path: string,
  columns: CsvColumns<Row>,
): Promise<CsvFile<Row>> {
  const fail = (error: unknown): never => {
    throw usageError(`${option} ${path} cannot be written: ${reasonOf(error)}`);
  };
  const file = await open(path, 'w').catch(fail);
  let header = BYTE_ORDER_MARK + rowOf(Object.keys(columns));
  return {
    async write(rows) {
      const lines = rows.map((row) => rowOf(Object.values(columns).map((cell) => cell(row))));
      await file.writeFile(header + lines.join('')).catch(fail);
      header = '';
    },
    close: () => file.close().catch(fail),
  };
}

/** A row by RFC 4180. An apostrophe turns what looks like a formula into text. */
export const rowOf = (cells: readonly Cell[]): string =>
  stringify([cells.map((cell) => (typeof cell === 'string' ? escapeFormulas(cell) : cell))], {
    record_delimiter: 'windows',
    quoted_match: /[;\t\r\n]/,
  });
