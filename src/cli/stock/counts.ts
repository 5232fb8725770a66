/** Turns the rows of a stock file into counts. */
import { STOCK_LIMITS } from '../../domain/limits.js';
import type { Count } from '../../services/inventory/stock-import.js';
import { reasonOf } from '../../util/reason-of.js';
import { skuIn } from './cells.js';
import { findingLines, shown } from './findings.js';
import type { Finding } from './findings.js';
import { createShiftedCountFinder } from './shifted-counts.js';
import { createSplitCountFinder } from './split-counts.js';
import { columnName } from './spreadsheet.js';
import type { Header, Row, RowReader } from './spreadsheet.js';
import { swallowedRows } from './swallowed-rows.js';
import { explainAmbiguous, isNegative, noteSeparators, unitsIn } from './units.js';
import type { Separators } from './units.js';
import { createCutFinder, unwrapped } from './wrapped-cells.js';

export interface CountRow extends Count {
  readonly line: number;
  /** Whether the file has an apostrophe before the SKU's digits, which is no part of the SKU. */
  readonly wasMarked: boolean;
}

/** A row whose count is still text, because a later cell of its column may decide how to read it. */
interface UnreadRow extends Omit<CountRow, 'available'> {
  readonly count: string;
}

export interface Counts {
  readonly rows: readonly CountRow[];
  readonly warnings: readonly Finding[];
  /** The warnings about negative counts, which are imported as 0. */
  readonly negatives: readonly Finding[];
  /** How counts such as 2.000 were read, and why. Empty if there are none. */
  readonly ambiguity: string;
  /** How many rows have no SKU. Undefined if such a row is an error. */
  readonly withoutSku: number | undefined;
  /** How many rows have a SKU, but no count. */
  readonly withoutCount: number;
}

interface Layout {
  readonly skuColumn: string;
  readonly availableColumn: string;
  readonly skipsRowsWithoutSku: boolean;
  readonly skipsRowsWithoutCount: boolean;
  readonly acceptsNegatives: boolean;
  readonly unmarksNumbers: boolean;
  readonly mustLookWestern: boolean;
}

/** WooCommerce writes `parent` for a variation that has no stock of its own, and Shopify `not stocked`. */
const NO_COUNT = /^(?:|parent|not stocked)$/i;

/** Shopify writes the SKU 70312 as '70312, so that a spreadsheet keeps it as text. */
const MARKED_NUMBER = /^'\d+$/;

export const COLUMNS_ADVICE =
  'For a shop’s export, pass --sku-column NAME and --available-column NAME. Rows without a SKU are then skipped.';

/** Its `finish` throws an Error that names the bad rows. */
export function createCountReader(header: Header, layout: Layout): RowReader<Counts> {
  const names = header.cells.map(columnName);
  const skuAt = indexOf(header, layout.skuColumn);
  const countAt = indexOf(header, layout.availableColumn);
  const findCut = createCutFinder(Math.max(skuAt, countAt));
  const cutName = findCut(header.cells, header.raw);
  if (cutName !== undefined) throw new Error(`line ${header.line}: ${explainCut(cutName)}.`);
  const splitCounts = createSplitCountFinder(header, skuAt, countAt);
  const shiftedCounts = createShiftedCountFinder(header, skuAt, countAt);
  const lines = new Map<string, number>();
  const separators: Separators = { decimals: new Map(), groups: new Map() };
  const unread: UnreadRow[] = [];
  const negatives: Finding[] = [];
  const flaws: Finding[] = [];
  const swallowed: Finding[] = [];
  let withoutSku = 0;
  let withoutCount = 0;

  function unreadRow({ line, cells }: Row, values: Row['cells']): UnreadRow {
    const isSplit = cells.length > names.length && /^\d{3}$/.test(cells[countAt + 1] ?? '');
    if (isSplit || overflows(cells))
      throw new Error('the row has more cells than the header. Quote a cell that has a separator');
    const wasWrapped = values[skuAt] !== cells[skuAt];
    const wasMarked = layout.unmarksNumbers && MARKED_NUMBER.test(cells[skuAt] ?? '');
    const cell = (values[skuAt] ?? '').slice(wasMarked ? 1 : 0);
    const sku = skuIn(cell, layout.mustLookWestern, wasWrapped);
    const first = lines.get(sku);
    if (first !== undefined) throw new Error(`the SKU is also on line ${first}. Keep one row`);
    lines.set(sku, line);
    return { line, sku, wasMarked, count: values[countAt] ?? '' };
  }

  function availableIn({ line, sku, count }: UnreadRow): number {
    if (!layout.acceptsNegatives || !isNegative(count)) return unitsIn(count, separators);
    negatives.push({ line, sku, text: `available is ${shown(count)}, and is imported as 0` });
    return 0;
  }

  const overflows = (cells: Row['cells']): boolean => cells.slice(names.length).some(Boolean);

  function add(row: Row): void {
    const { line, cells } = row;
    // The checks for a split count keep the cells as written, because a wrapped cell is whole.
    const values = cells.map(unwrapped);
    const [sku = '', count = ''] = [values[skuAt], values[countAt]];
    swallowed.push(...swallowedRows(row, header, skuAt, countAt));
    // Joined files repeat the header.
    if ([skuAt, countAt].every((at) => columnName(cells[at] ?? '') === names[at])) return;
    const cutCell = findCut(cells, row.raw);
    // In a row with too many cells or a cut one, the SKU or the count may have moved to another cell.
    const fits = cells.length <= names.length && cutCell === undefined;
    if (!overflows(cells)) noteSeparators({ line, cell: count }, separators);
    if (layout.skipsRowsWithoutSku && sku.trim() === '' && fits) {
      withoutSku += 1;
      return;
    }
    const lacksCount = NO_COUNT.test(count.trim()) && !hasOtherSeparator(cells);
    if (layout.skipsRowsWithoutCount && lacksCount && fits) {
      shiftedCounts.add({ ...row, cells: values });
      withoutCount += 1;
      return;
    }
    if (unread.length + flaws.length === STOCK_LIMITS.importRows)
      throw new Error(`It has more than ${STOCK_LIMITS.importRows} rows. Split it.`);
    splitCounts.add(row);
    shiftedCounts.add({ ...row, cells: values });
    try {
      if (cutCell !== undefined) throw new Error(explainCut(cutCell));
      unread.push(unreadRow(row, values));
    } catch (error) {
      flaws.push({ line, sku, text: reasonOf(error) });
    }
  }

  function finish(): Counts {
    const { skipsRowsWithoutSku } = layout;
    const rows: CountRow[] = [];
    for (const row of unread) {
      const { line, sku, wasMarked } = row;
      try {
        rows.push({ line, sku, wasMarked, available: availableIn(row) });
      } catch (error) {
        flaws.push({ line, sku, text: reasonOf(error) });
      }
    }
    if (flaws.length > 0) {
      const needsAdvice = !skipsRowsWithoutSku && flaws.some(({ sku }) => sku === '');
      throw new Error(
        [...findingLines(flaws), ...(needsAdvice ? [COLUMNS_ADVICE] : [])].join('\n'),
      );
    }
    if (rows.length === 0 && withoutCount > 0)
      throw new Error(
        `The column ${layout.availableColumn} has no count in any row with a SKU. Check --available-column.`,
      );
    if (rows.length === 0 && withoutSku > 0)
      throw new Error(`The column ${layout.skuColumn} is empty in every row. Check --sku-column.`);
    return {
      rows,
      warnings: [...swallowed, ...splitCounts.finish(), ...shiftedCounts.finish()],
      negatives,
      ambiguity: explainAmbiguous(
        unread.map(({ count }) => count),
        separators,
      ),
      withoutSku: skipsRowsWithoutSku ? withoutSku : undefined,
      withoutCount,
    };
  }

  return { add, finish };
}

const explainCut = (start: string): string =>
  `a separator or a line break cuts a wrapped cell after ${shown(start)}. Remove the = before that cell`;

/** Whether a row uses another separator, such as `MUG;Mug;0` in a file with commas. */
const hasOtherSeparator = ([first = '', ...rest]: Row['cells']): boolean =>
  rest.length === 0 && /[,;\t|]/.test(first);

function indexOf({ line, cells }: Header, column: string): number {
  const names = cells.map(columnName);
  const index = names.indexOf(columnName(column));
  if (index === names.lastIndexOf(columnName(column))) return index;
  throw new Error(`line ${line}: two columns are named ${column}.`);
}
