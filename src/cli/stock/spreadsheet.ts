/** Reads a table as people and spreadsheets save it. Each function throws an Error that says what to fix. */
import { pipeline } from 'node:stream/promises';
import { CsvError, Parser } from 'csv-parse';
import { parse } from 'csv-parse/sync';
import type { Chunks } from './text-file.js';
import { unwrapped } from './wrapped-cells.js';

export interface Row {
  /** The line on which it begins, from 1. */
  readonly line: number;
  readonly cells: readonly string[];
  /** The row's text, as it is in the file. The cells are trimmed. */
  readonly raw: string;
}

export interface Header extends Row {
  readonly delimiter: string;
  /** How many characters come before it. */
  readonly offset: number;
}

export interface RowReader<T> {
  /** An error ends the reading at once. */
  readonly add: (row: Row) => void;
  readonly finish: () => T;
}

const SEPARATORS = [',', ';', '\t', '|'];
const LINE_BREAK = /\r\n?|\n/g;
const MAX_TITLE_ROWS = 100;
const MAX_TOP_LENGTH = 65_536;
const FORMAT = { record_delimiter: ['\r\n', '\n', '\r'], relax_column_count: true, trim: true };

export const columnName = (cell: string): string =>
  unwrapped(cell.trim()).normalize('NFKC').trim().toLowerCase();

/** @returns the first row with all these columns. */
export async function findHeader(
  text: Chunks<string>,
  columns: readonly string[],
): Promise<Header | undefined> {
  let top = '';
  for await (const chunk of text()) {
    top += chunk;
    if (top.length >= MAX_TOP_LENGTH) break;
  }
  const starts = [0, ...Array.from(top.matchAll(LINE_BREAK), (end) => end.index + end[0].length)];
  // A title need not be valid CSV, so each line is tried as the start of the table.
  for (const [index, offset] of starts.slice(0, MAX_TITLE_ROWS).entries()) {
    const raw = top.slice(offset, starts[index + 1]);
    for (const delimiter of SEPARATORS) {
      const cells = firstRow(top.slice(offset), delimiter);
      const names = cells.map(columnName);
      if (columns.every((name) => names.includes(columnName(name))))
        return { line: index + 1, cells, raw, delimiter, offset };
    }
  }
  return undefined;
}

function firstRow(text: string, delimiter: string): readonly string[] {
  try {
    return parse(text, { ...FORMAT, delimiter, relax_quotes: true, to: 1 })[0] ?? [];
  } catch {
    return [];
  }
}

/**
 * Gives a reader each row below the header that is not empty, and keeps none.
 *
 * @param isRelaxed allows a quote inside a cell, as in `12" pipe`. Such a cell restarts the table with a new reader.
 */
export async function readRows<T>(
  text: Chunks<string>,
  header: Header,
  createReader: () => RowReader<T>,
  isRelaxed = false,
): Promise<T> {
  const reader = createReader();
  const { delimiter, offset } = header;
  let linesOfRows = 0;
  // The parser's own count takes a CRLF inside quotes for two lines.
  const currentLine = (): number => header.line + linesOfRows + parser.info.empty_lines;
  const unclosed = (): Error =>
    new Error(`line ${currentLine()}: a quote is not closed at the end of its cell.`);
  const add = (record: unknown): null => {
    const { record: cells, raw } = record as { record: string[]; raw: string };
    // The relaxed parser lets an unclosed quote swallow the rows up to the next quote.
    if (isRelaxed && cells.some((cell) => /^".*[\r\n]/s.test(cell))) throw unclosed();
    const line = currentLine();
    if (line > header.line && cells.some((cell) => cell.trim())) reader.add({ line, cells, raw });
    linesOfRows += 1 + (cells.join().match(LINE_BREAK)?.length ?? 0);
    // The parser builds a costly Error for each row of another length than its first. This makes every row the first.
    Object.assign(parser.info, { records: 0 });
    return null;
  };
  const parser = new Parser({
    ...FORMAT,
    delimiter,
    relax_quotes: isRelaxed,
    skip_empty_lines: true,
    raw: true,
    on_record: add,
  });
  try {
    await pipeline(textFrom(text, offset), parser.resume());
  } catch (error) {
    if (!(error instanceof CsvError)) throw error;
    if (error.code === 'INVALID_OPENING_QUOTE' && !isRelaxed)
      return readRows(text, header, createReader, true);
    throw unclosed();
  }
  return reader.finish();
}

async function* textFrom(text: Chunks<string>, offset: number): AsyncGenerator<string> {
  let passed = 0;
  for await (const chunk of text()) {
    yield chunk.slice(Math.max(offset - passed, 0));
    passed += chunk.length;
  }
}
