/** Exports wrap a cell as in ="007", so that a spreadsheet keeps it as text. CSV does not count that as quoting. */

export const OPENING = '="';

const WRAPPED = new RegExp(`^${OPENING}(.*)"$`);

/** A wrapping at the start of a text, up to its closing quote. A doubled quote does not close it. */
const LEADING = new RegExp(`^${OPENING}(?:[^"]|"")*"(?=,|$)`);

export const unwrapped = (cell: string): string => cell.replace(WRAPPED, '$1');

/**
 * Finds a wrapped cell that a separator or a line break has cut, as in `="Bowl, red"`.
 *
 * @param raw the row's text, as it is in the file.
 * @param lastAt the last column to check.
 * @returns its text before the cut.
 */
export function findCutCell(
  { cells, raw }: { readonly cells: readonly string[]; readonly raw: string },
  lastAt: number,
): string | undefined {
  function isCut(cell: string, at: number): boolean {
    // A cell that CSV has quoted is whole. Its quotes are doubled in the file.
    if (!cell.startsWith(OPENING) || !raw.includes(cell)) return false;
    if (cell === OPENING || !cell.endsWith('"')) return true;
    // The cut may follow a doubled quote, as in ="Screen 24"", black".
    const whole = cell.endsWith('""') ? LEADING.exec(cells.slice(at).join())?.[0] : undefined;
    return whole !== undefined && whole !== cell;
  }

  return cells
    .slice(0, lastAt + 1)
    .find(isCut)
    ?.slice(OPENING.length);
}
