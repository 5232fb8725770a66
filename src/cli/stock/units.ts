/** How a stock file writes a count. */
import { STOCK_LIMITS } from '../../domain/limits.js';
import { shown } from './findings.js';

/** The first cell that proves what a separator means. */
interface Proof {
  readonly line: number;
  readonly cell: string;
}

type Proofs = Map<string, Proof>;

/** The separators that the cells of a column prove to start decimals, and to divide groups of three digits. */
export interface Separators {
  readonly decimals: Proofs;
  readonly groups: Proofs;
}

/** 2.000 can mean 2 or 2000. */
const AMBIGUOUS = /^(?<before>[1-9]\d{0,2})(?<separator>[.,])(?<after>\d{3})$/;
const UNGROUPED = /^(?<whole>\d+)(?:(?<decimal>[.,])(?<fraction>\d+))?$/;
const GROUPED =
  /^(?<whole>[1-9]\d{0,2}(?<group>[ '’.,])\d{3}(?:\k<group>\d{3})*)(?:(?!\k<group>)(?<decimal>[.,])(?<fraction>\d+))?$/;

/** An export may put an apostrophe before the minus, so that a spreadsheet sees no formula. */
const MINUS = /^'?[-−]/;

const textOf = (cell: string): string => cell.normalize('NFKC').trim();

const partsOf = (digits: string): Partial<Record<string, string>> | undefined =>
  (UNGROUPED.exec(digits) ?? GROUPED.exec(digits))?.groups;

export function isNegative(cell: string): boolean {
  const text = textOf(cell);
  return MINUS.test(text) && partsOf(text.replace(MINUS, '')) !== undefined;
}

/** Adds what a cell proves. 0.000 and 1234.000 can only have decimals, and 1.234.567 only groups. */
export function noteSeparators(proof: Proof, { decimals, groups }: Separators): void {
  const { cell } = proof;
  const digits = textOf(cell).replace(isNegative(cell) ? MINUS : /^\+/, '');
  // A padded number such as 002.000 can have either.
  if (AMBIGUOUS.test(digits) || /^0\d/.test(digits)) return;
  const { decimal, group } = partsOf(digits) ?? {};
  if (decimal !== undefined && !decimals.has(decimal)) decimals.set(decimal, proof);
  if (group !== undefined && !groups.has(group)) groups.set(group, proof);
}

/** Says how the ambiguous counts are read, and why. Call it if `unitsIn` has accepted them. Empty if there are none. */
export function explainAmbiguous(cells: readonly string[], separators: Separators): string {
  const explain = (proofs: Proofs, meaning: string): string[] =>
    [...proofs].flatMap(([separator, { line, cell: proof }]) => {
      const example = cells.find((cell) => ambiguousParts(cell).separator === separator);
      return example === undefined
        ? []
        : `Counts such as ${shown(example)} are read as ${unitsIn(example, separators)}, because ${shown(proof)} on line ${line} has "${separator}" ${meaning}.`;
    });
  const { decimals, groups } = separators;
  return [...explain(decimals, 'before decimals'), ...explain(groups, 'between thousands')].join(
    ' ',
  );
}

const unsigned = (cell: string): string => textOf(cell).replace(/^\+/, '');

const ambiguousParts = (cell: string): Partial<Record<string, string>> =>
  AMBIGUOUS.exec(unsigned(cell))?.groups ?? {};

/** Reads a whole number, with or without groups and zero decimals. @throws Error that says what to fix. */
export function unitsIn(cell: string, separators: Separators): number {
  const text = textOf(cell);
  const { whole, fraction = '' } = partsOf(unambiguous(cell, separators)) ?? {};
  const digits = /^0*$/.test(fraction) ? whole?.replaceAll(/\D/g, '') : undefined;
  // R writes 1e+05. A spreadsheet's 1.23E+05 may be rounded, and is rejected.
  const units = Number(/^\de\+\d+$/i.test(text) ? text : digits);
  if (units <= STOCK_LIMITS.units) return units;
  throw new Error(
    `available must be a whole number from 0 to ${STOCK_LIMITS.units}, not ${shown(cell)}`,
  );
}

/** @returns the number without a plus sign, in a form in which a single separator starts decimals. */
function unambiguous(cell: string, { decimals, groups }: Separators): string {
  const digits = unsigned(cell);
  const { before = '', separator, after = '' } = ambiguousParts(cell);
  if (separator === undefined) return digits;
  // A column with two decimal separators, or two group separators, mixes formats and proves nothing.
  const isOnly = (these: Proofs, others: Proofs): boolean =>
    these.size === 1 && these.has(separator) && !others.has(separator);
  if (isOnly(decimals, groups)) return digits;
  if (isOnly(groups, decimals)) return before + after;
  const decimal = after === '000' ? before : `${before} and a fraction`;
  throw new Error(
    `available is ambiguous: ${shown(cell)} can mean ${decimal}, or ${before}${after}. Write the whole number that you mean`,
  );
}
