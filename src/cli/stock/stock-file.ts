/** The file that `stock list` writes and `stock import` reads. */
import { readFile } from 'node:fs/promises';
import { buffer } from 'node:stream/consumers';
import { stringify } from 'csv-stringify/sync';
import { ORDER_LIMITS, STOCK_LIMITS } from '../../domain/limits.js';
import type { Count } from '../../services/inventory/stock-import.js';
import type { Stock } from '../../services/inventory/stock.js';
import { reasonOf } from '../../util/reason-of.js';
import { usageError } from '../exit-codes.js';
import { escapeFormulas, NEEDS_QUOTES, unescapeFormulas } from '../formulas.js';
import { plain } from '../terminal.js';
import { columnName, decode, encodingOf, readTable, WESTERN } from './spreadsheet.js';

const COLUMNS = ['sku', 'available'];
const MAX_SHOWN_FLAWS = 20;

/** What a spreadsheet makes of a long number, adds below a table or cannot decode. An apostrophe before it marks a real SKU. */
const SUSPECT =
  /^'*(?:\d(?:[.,]\d+)?E\+\d+|(?:grand )?totals?:?|#(?:N\/A|REF!|VALUE!|NAME\?))$|\ufffd/i;

/** Accents and a few signs among ASCII. Another code page read as this one gives longer runs, or other signs. */
const LOOKS_WESTERN = /^(?=.*[a-z0-9])(?:[ -~]|[À-ÿŒœŠšŽž€°½®™–’]{1,2}(?![^ -~]))*$/i;

const cellOf = (sku: string): string => (SUSPECT.test(sku) ? "'" : '') + escapeFormulas(sku);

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

/** @param given an encoding. @throws CommandFailure that names the bad rows. */
export async function readStockFile(
  file: string,
  given: string | undefined,
  note: (line: string) => void,
): Promise<readonly Count[]> {
  try {
    const bytes = await (file === '-' ? buffer(process.stdin) : readFile(file));
    const encoding = given ?? encodingOf(bytes);
    const isGuess = given === undefined && !encoding.startsWith('utf');
    if (isGuess) note(`${file} is not UTF-8, so it is read as ${encoding}. See --encoding.`);
    return countsIn(decode(bytes, encoding), isGuess && encoding === WESTERN);
  } catch (error) {
    throw usageError(`${file} was not imported, and nothing changed.`, reasonOf(error));
  }
}

function countsIn(text: string, mustLookWestern: boolean): readonly Count[] {
  const [header, ...rows] = readTable(text, COLUMNS);
  const names = header?.cells.map(columnName) ?? [];
  const twice = COLUMNS.find((name) => names.indexOf(name) !== names.lastIndexOf(name));
  if (twice) throw new Error(`line ${header?.line ?? 1}: two columns are named ${twice}.`);
  if (rows.length > STOCK_LIMITS.importRows)
    throw new Error(`It has more than ${STOCK_LIMITS.importRows} rows. Split it.`);
  const [skuAt, countAt] = [names.indexOf('sku'), names.indexOf('available')];
  const lines = new Map<string, number>();
  const flaws: string[] = [];
  const counts = rows.flatMap(({ line, cells }) => {
    const [cell = '', count = ''] = [cells[skuAt], cells[countAt]];
    // Joined files repeat the header.
    if (columnName(cell) === 'sku' && columnName(count) === 'available') return [];
    try {
      const isSplit = cells.length > names.length && /^\d{3}$/.test(cells[countAt + 1] ?? '');
      if (isSplit || cells.slice(names.length).some(Boolean))
        throw new Error(
          'the row has more cells than the header. Quote a cell that has a separator',
        );
      const sku = skuIn(cell, mustLookWestern);
      const first = lines.get(sku);
      if (first !== undefined) throw new Error(`the SKU is also on line ${first}. Keep one row`);
      lines.set(sku, line);
      return [{ sku, available: unitsIn(count) }];
    } catch (error) {
      flaws.push(`line ${line}${cell && ` (${shown(cell)})`}: ${reasonOf(error)}.`);
      return [];
    }
  });
  if (flaws.length === 0) return counts;
  const more = flaws.splice(MAX_SHOWN_FLAWS).length;
  throw new Error([...flaws, ...(more > 0 ? [`… and ${more} more.`] : [])].join('\n'));
}

function skuIn(cell: string, mustLookWestern: boolean): string {
  const { skuLength } = ORDER_LIMITS;
  const isSuspect = SUSPECT.test(cell);
  const isMarked = isSuspect && cell.startsWith("'");
  const isForeign = mustLookWestern && /[^ -~]/.test(cell) && !LOOKS_WESTERN.test(cell);
  if (isForeign || cell.includes('\0') || (cell.includes('\ufffd') && !isMarked))
    throw new Error('the encoding is unclear. Save the file as UTF-8, or pass --encoding');
  if (isSuspect && !isMarked)
    throw new Error(`a spreadsheet seems to have made this. If it is a SKU, write '${cell}`);
  // Exports write ="007" to keep the zeros.
  const sku = unescapeFormulas(isMarked ? cell.slice(1) : cell.replace(/^="(.*)"$/, '$1'));
  if (sku !== '' && Array.from(sku).length <= skuLength) return sku;
  throw new Error(`sku must have 1 to ${skuLength} characters`);
}

/** A whole number, with or without groups of three digits and zero decimals. */
function unitsIn(cell: string): number {
  const text = cell.normalize('NFKC').trim();
  if (/^\+?[1-9]\d{0,2}[.,]\d{3}$/.test(text))
    throw new Error(`available is ambiguous: ${shown(cell)}. Write it without a separator`);
  const [, whole] =
    /^\+?(\d+)(?:[.,]0+)?$/.exec(text) ??
    /^\+?([1-9]\d{0,2}([ '’.,])\d{3}(?:\2\d{3})*)(?:(?!\2)[.,]0+)?$/.exec(text) ??
    [];
  // R writes 1e+05. A spreadsheet's 1.23E+05 may be rounded, and is rejected.
  const units = Number(/^\de\+\d+$/i.test(text) ? text : whole?.replaceAll(/\D/g, ''));
  if (units <= STOCK_LIMITS.units) return units;
  throw new Error(
    `available must be a whole number from 0 to ${STOCK_LIMITS.units}, not ${shown(cell)}`,
  );
}

const shown = (cell: string): string => `"${plain(cell.slice(0, 60))}"`;
