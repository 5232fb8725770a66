/** Reads a table as people and spreadsheets save it. Each function throws an Error that says what to fix. */
import { isUtf8 } from 'node:buffer';
import { CsvError, parse } from 'csv-parse/sync';
import { utf16Of } from '../../platform/http/text.js';

export interface Row {
  /** The line on which it begins, from 1. */
  readonly line: number;
  readonly cells: readonly string[];
}

const SEPARATORS = [',', ';', '\t', '|'];
const LINE_BREAK = /\r\n?|\n/g;
const MAX_TITLE_ROWS = 100;
const MAX_TOP_LENGTH = 65_536;
const FORMAT = { record_delimiter: ['\r\n', '\n', '\r'], relax_column_count: true, trim: true };

/** The last resort, which accepts any bytes. */
export const WESTERN = 'windows-1252';

export function encodingOf(bytes: Buffer): string {
  if (['504b0304', 'd0cf11e0'].includes(bytes.toString('hex', 0, 4)))
    throw new Error('It is a workbook. Save it as CSV.');
  const zeroAt = bytes.indexOf(0);
  const isWide = zeroAt >= 0 && bytes[zeroAt + 2] === 0 && bytes[zeroAt + 1] !== 0;
  const utf16 = utf16Of(bytes) ?? (isWide ? (zeroAt % 2 ? 'utf-16le' : 'utf-16be') : undefined);
  if (utf16 !== undefined) return utf16;
  if (isUtf8(bytes) || bytes.toString('hex', 0, 3) === 'efbbbf') return 'utf-8';
  // The bytes of kana are rare signs in other code pages.
  const japanese = decode(bytes, 'shift_jis');
  return /[ぁ-ヶー]{2}/.test(japanese) && !japanese.includes('\ufffd') ? 'shift_jis' : WESTERN;
}

/** Invalid bytes become U+FFFD. Without `stream`, some versions of Node read windows-1252 as Latin-1. */
export function decode(bytes: Buffer, encoding: string): string {
  const decoder = new TextDecoder(encoding);
  return decoder.decode(bytes, { stream: true }) + decoder.decode();
}

export const columnName = (cell: string): string => cell.normalize('NFKC').trim().toLowerCase();

/** @returns the header, which is the first row with all these columns, and the rows below it that are not empty. */
export function readTable(text: string, columns: readonly string[]): readonly Row[] {
  const top = text.slice(0, MAX_TOP_LENGTH);
  const starts = [0, ...Array.from(top.matchAll(LINE_BREAK), (end) => end.index + end[0].length)];
  // A title need not be valid CSV, so each line is tried as the start of the table.
  for (const [index, start] of starts.slice(0, MAX_TITLE_ROWS).entries()) {
    const delimiter = SEPARATORS.find((one) => {
      const names = firstRow(top.slice(start), one).map(columnName);
      return columns.every((name) => names.includes(name));
    });
    if (delimiter === undefined) continue;
    const rows = rowsOf(text.slice(start), delimiter, index + 1);
    return rows.filter(({ cells }) => cells.some((cell) => cell.trim()));
  }
  throw new Error(`It has no header row with the columns ${columns.join(' and ')}.`);
}

function firstRow(text: string, delimiter: string): readonly string[] {
  try {
    return parse(text, { ...FORMAT, delimiter, relax_quotes: true, to: 1 })[0] ?? [];
  } catch {
    return [];
  }
}

/** @param isRelaxed allows a quote inside a cell, as in `12" pipe`. */
function rowsOf(
  text: string,
  delimiter: string,
  firstLine: number,
  isRelaxed = false,
): readonly Row[] {
  const rows: Row[] = [];
  let line = firstLine;
  const unclosed = (): Error =>
    new Error(`line ${line}: a quote is not closed at the end of its cell.`);
  const add = (cells: string[]): null => {
    // The relaxed parser lets an unclosed quote swallow the rows up to the next quote.
    if (isRelaxed && cells.some((cell) => /^".*[\r\n]/s.test(cell))) throw unclosed();
    rows.push({ line, cells });
    line += 1 + (cells.join().match(LINE_BREAK)?.length ?? 0);
    return null;
  };
  try {
    parse(text, { ...FORMAT, delimiter, relax_quotes: isRelaxed, on_record: add });
    return rows;
  } catch (error) {
    if (!(error instanceof CsvError)) throw error;
    if (error.code === 'INVALID_OPENING_QUOTE' && !isRelaxed)
      return rowsOf(text, delimiter, firstLine, true);
    throw unclosed();
  }
}
