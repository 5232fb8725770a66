/** Reads a table as people and spreadsheets save it. Each function throws an Error that says what to fix. */
import { pipeline } from 'node:stream/promises';
import { CsvError, Parser } from 'csv-parse';
import { parse } from 'csv-parse/sync';
import { unwrapped } from './cells.ts';
import type { Text } from './text-file.ts';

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

const SEPARATORS = [',', ';', '\t', '|'];
const LINE_BREAK = /\r\n?|\n/g;
const MAX_TITLE_ROWS = 1_000;

/** Without a limit, an unclosed quote would make one cell of the rest of the file. */
const MAX_ROW_LENGTH = 5_000_000;

const FORMAT = {
  record_delimiter: ['\r\n', '\n', '\r'],
  relax_column_count: true,
  // Allows a quote inside a cell, as in `12" pipe`.
  relax_quotes: true,
  trim: true,
};

export const columnName = (cell: string): string =>
  unwrapped(cell.trim()).normalize('NFKC').trim().toLowerCase();

/** @returns the first row with all these columns. */
export function findHeader(top: string, columns: readonly string[]): Header | undefined {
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
    return parse(text, { ...FORMAT, delimiter, to: 1 })[0] ?? [];
  } catch {
    return [];
  }
}

/** Passes on each row below the header that is not empty, and keeps none. */
export async function readRows(
  text: Text,
  header: Header,
  onRow: (row: Row) => void,
): Promise<void> {
  let linesOfRows = 0;
  let rowLength = 0;
  // The parser's own count takes a CRLF inside quotes for two lines.
  const currentLine = (): number => header.line + linesOfRows + parser.info.empty_lines;
  const unclosed = (more = ''): Error =>
    new Error(
      `line ${currentLine()}: a quote is not closed at the end of its cell${more}. Close the quote, or remove it.`,
    );
  const parser = new Parser({
    ...FORMAT,
    delimiter: header.delimiter,
    skip_empty_lines: true,
    raw: true,
    on_record(record: unknown): null {
      const { record: cells, raw } = record as { record: string[]; raw: string };
      // The parser keeps an opening quote as text if the next quote does not end the cell.
      if (cells.some((cell) => cell.startsWith('"') && !raw.includes(cell.replaceAll('"', '""'))))
        throw unclosed();
      const line = currentLine();
      if (line > header.line && cells.some((cell) => cell.trim())) onRow({ line, cells, raw });
      linesOfRows += 1 + (cells.join().match(LINE_BREAK)?.length ?? 0);
      rowLength = 0;
      // The parser builds a costly Error for each row of another length than its first. This makes every row the first.
      Object.assign(parser.info, { records: 0 });
      return null;
    },
  });

  function* chunks(): Generator<string> {
    yield text.top.slice(header.offset);
    for (const chunk of text.rest) {
      if (rowLength > MAX_ROW_LENGTH)
        throw unclosed(`, or the row has over ${MAX_ROW_LENGTH} characters`);
      rowLength += chunk.length;
      yield chunk;
    }
  }

  await pipeline(chunks, parser.resume()).catch((error: unknown) => {
    throw error instanceof CsvError ? unclosed() : error;
  });
}
