/** Exports wrap a cell as in ="007", so that a spreadsheet keeps it as text. CSV does not count that as quoting. */

export const OPENING = '="';

const WRAPPED = new RegExp(`^${OPENING}(.*)"$`);

const UNCLOSED = new RegExp(`^${OPENING}[^"]*$`);

/** A wrapping at the start of a text, up to its closing quote. A doubled quote does not close it. */
const LEADING = new RegExp(`^${OPENING}(?:[^"]|"")*"(?=,|$)`);

export const unwrapped = (cell: string): string => cell.replace(WRAPPED, '$1');

/** @param raw the row's text, as it is in the file. @returns the cut cell's text before the cut. */
type CutFinder = (cells: readonly string[], raw: string) => string | undefined;

/**
 * Finds a wrapped cell that a separator or a line break has cut, as in `="Bowl, red"`. Give it each row in turn.
 *
 * @param lastAt the last column to check.
 */
export function createCutFinder(lastAt: number): CutFinder {
  let isInsideCell = false;

  return (cells, raw) => {
    const withQuotes = cells.filter((cell) => cell.includes('"'));
    const [first, last] = [withQuotes[0], withQuotes.at(-1)];
    if (first === undefined || last === undefined) return undefined;
    // After a line break in a wrapped cell, the line that closes it has the later columns of the same row.
    const isRest = isInsideCell && !first.startsWith(OPENING);
    isInsideCell = UNCLOSED.test(last);
    if (isRest) return undefined;
    // A cell that CSV has quoted is whole. Its quotes are doubled in the file.
    const cut = cells.find((cell, at) => at <= lastAt && isCut(cells, at) && raw.includes(cell));
    return cut?.slice(OPENING.length);
  };
}

function isCut(cells: readonly string[], at: number): boolean {
  const cell = cells[at] ?? '';
  if (!cell.startsWith(OPENING)) return false;
  if (cell === OPENING || !cell.endsWith('"')) return true;
  // The cut may follow a doubled quote, as in ="Screen 24"", black".
  const whole = cell.endsWith('""') ? LEADING.exec(cells.slice(at).join())?.[0] : undefined;
  return whole !== undefined && whole !== cell;
}
