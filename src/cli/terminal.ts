import { styleText } from 'node:util';

export type Style = Parameters<typeof styleText>[0];

/** Where a command writes: results for programs to one stream, everything else to the other. */
export interface Terminal {
  readonly json: boolean;
  /** A line of the result, on standard output. */
  readonly out: (line: string) => void;
  /** Progress, and whatever else is for people only, on standard error. */
  readonly note: (line: string) => void;
  readonly paint: (style: Style, text: string) => string;
}

/** A stream that may be a terminal's. */
interface Stream {
  readonly write: (text: string) => unknown;
  readonly isTTY?: boolean;
  readonly hasColors?: () => boolean;
}

export interface Streams {
  readonly stdout: Stream;
  readonly stderr: Stream;
}

export function createTerminal({ stdout, stderr }: Streams, json: boolean): Terminal {
  const isColoured = !json && hasColours(stdout);
  return {
    json,
    // JSON is for programs, and a value in it stays what it is.
    out: (line) => void stdout.write(`${json ? line : printable(line)}\n`),
    note: (line) =>
      void stderr.write(`${printable(hasColours(stderr) ? painted('dim', line) : line)}\n`),
    paint: (style, text) => (isColoured ? painted(style, text) : text),
  };
}

/** Which stream has colours is known here; Node would look at its standard output for all. */
const painted = (style: Style, text: string): string =>
  styleText(style, text, { validateStream: false });

/** Node's own rule: a terminal that has colours, and no NO_COLOR. A pipe and a file are none. */
function hasColours(stream: Stream): boolean {
  return stream.isTTY === true && stream.hasColors?.() === true;
}

/** Rows with their columns one under the other; what is painted is measured without its colour. */
export function table(rows: readonly (readonly string[])[]): readonly string[] {
  const widths = (rows[0] ?? []).map((_, column) =>
    Math.max(...rows.map((row) => widthOf(row[column] ?? ''))),
  );
  return rows.map((row) =>
    row
      .map((cell, column) => cell + ' '.repeat((widths[column] ?? 0) - widthOf(cell)))
      .map((cell) => cell.replaceAll(/[\r\n]/g, ' '))
      .join('  ')
      .trimEnd(),
  );
}

export const indented = (lines: readonly string[]): readonly string[] =>
  lines.map((line) => `  ${line}`);

/** Somebody else's text on one line, without escapes, colours or changes of direction. */
export const plain = (text: string): string =>
  text
    .replaceAll(/[\t\r\n\u2028\u2029]/g, ' ')
    .replaceAll(/[\p{Control}\u202a-\u202e\u2066-\u2069]/gu, '\ufffd');

const widthOf = (text: string): number => text.replace(COLOUR, '').length;

/* eslint-disable no-control-regex -- that is what a colour is */
const COLOUR = /\u001b\[[0-9;]*m/g;

/** Our colours, and whatever else moves a cursor, hides text or speaks to a terminal: an order's texts may hold it. */
const CONTROL = /\u001b\[(?:1|2|22|3[0-9]|9[0-7])m|[\u0000-\u0008\u000b-\u001f\u007f-\u009f]/g;
/* eslint-enable no-control-regex */

const printable = (text: string): string =>
  text.replace(CONTROL, (match) => (match.length > 1 ? match : '\ufffd'));
