import { createInterface } from 'node:readline';
import { styleText } from 'node:util';

export type Style = Parameters<typeof styleText>[0];

/** A command's output: results go to standard output, and everything else to standard error. */
export interface Terminal {
  readonly json: boolean;
  /** A line of the result, on standard output. */
  readonly out: (line: string) => void;
  /** The text of a file, on standard output. Only a TTY gets it without control characters. */
  readonly data: (text: string) => void;
  /** A line of progress or advice, on standard error. */
  readonly note: (line: string) => void;
  readonly paint: (style: Style, text: string) => string;
  /** Asks a question, which only "y" or "yes" confirms. Undefined if nobody can be asked. */
  readonly confirm?: (question: string, signal: AbortSignal) => Promise<boolean>;
}

/** A stream that may be a TTY. */
interface Stream {
  readonly write: (text: string) => unknown;
  readonly isTTY?: boolean;
  readonly hasColors?: () => boolean;
}

export interface Streams {
  readonly stdout: Stream;
  readonly stderr: Stream;
  /** Opens standard input. Undefined unless that is a TTY. */
  readonly keyboard?: (() => NodeJS.ReadableStream) | undefined;
}

export function createTerminal({ stdout, stderr, keyboard }: Streams, json: boolean): Terminal {
  const isColoured = !json && hasColours(stdout);
  return {
    json,
    // JSON is not sanitized, so that its values stay unchanged.
    out: (line) => void stdout.write(`${json ? line : printable(line)}\n`),
    data: (text) => void stdout.write(stdout.isTTY ? printable(text) : text),
    note: (line) =>
      void stderr.write(`${printable(hasColours(stderr) ? painted('dim', line) : line)}\n`),
    paint: (style, text) => (isColoured ? painted(style, text) : text),
    ...(keyboard &&
      stderr.isTTY && {
        confirm: (question, signal) => {
          stderr.write(`${question} [y/N] `);
          return readsYes(keyboard(), signal);
        },
      }),
  };
}

/** The end of the input and an abort count as no. */
async function readsYes(input: NodeJS.ReadableStream, signal: AbortSignal): Promise<boolean> {
  using lines = createInterface({ input, signal });
  for await (const line of lines) return /^y(?:es)?$/i.test(line.trim());
  return false;
}

/** The caller has checked its stream. Node's own check would always use standard output. */
const painted = (style: Style, text: string): string =>
  styleText(style, text, { validateStream: false });

/** Node's rule: a TTY that supports colours, and no NO_COLOR. Pipes and files get no colours. */
function hasColours(stream: Stream): boolean {
  return stream.isTTY === true && stream.hasColors?.() === true;
}

/** Aligns the columns. Colour codes do not count towards a cell's width. */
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

/** Puts untrusted text on one line, without control characters or bidirectional overrides. */
export const plain = (text: string): string =>
  text
    .replaceAll(/[\t\r\n\u2028\u2029]/g, ' ')
    .replaceAll(/[\p{Control}\u202a-\u202e\u2066-\u2069]/gu, '\ufffd');

const widthOf = (text: string): number => text.replace(COLOUR, '').length;

/* oxlint-disable no-control-regex -- colour codes begin with ESC */
const COLOUR = /\u001b\[[0-9;]*m/g;

/** Matches our colour codes, which stay, and other control characters, which an order's text may contain. */
const CONTROL = /\u001b\[(?:1|2|22|3[0-9]|9[0-7])m|[\u0000-\u0008\u000b-\u001f\u007f-\u009f]/g;
/* oxlint-enable no-control-regex */

const printable = (text: string): string =>
  text.replace(CONTROL, (match) => (match.length > 1 ? match : '\ufffd'));
