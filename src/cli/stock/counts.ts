/** Turns the rows of a stock file into counts. */
import { STOCK_LIMITS } from '../../domain/limits.ts';
import { exportedBy } from '../../domain/stock-counts.ts';
import type { Count } from '../../domain/stock-counts.ts';
import { reasonOf } from '../../util/reason-of.ts';
import { skuIn, unwrapped } from './cells.ts';
import type { SkuCell } from './cells.ts';
import { createDoubtFinder } from './doubtful-rows.ts';
import { findingLines, shown } from './findings.ts';
import type { Finding } from './findings.ts';
import { checkShape, unevenRows } from './row-shape.ts';
import { columnName, readRows } from './spreadsheet.ts';
import type { Header, Row } from './spreadsheet.ts';
import type { Text } from './text-file.ts';
import { isNegative, NO_COUNT, noteSeparators, unitsIn, withoutMinus } from './units.ts';
import type { Separators } from './units.ts';

export interface TableOptions {
  readonly skuColumn?: string;
  readonly availableColumn?: string;
  readonly sumRows?: boolean;
}

export interface CountRow extends Count, SkuCell {
  readonly line: number;
}

export interface Counts {
  /** One for each SKU. */
  readonly rows: readonly CountRow[];
  /** How many SKUs have several rows. */
  readonly summed: number;
  readonly doubts: readonly Finding[];
  /** The warnings about negative counts, which are imported as 0. */
  readonly negatives: readonly Finding[];
  /** How counts such as 2.000 were read, and why. Empty if there are none. */
  readonly ambiguity: string;
  /** How many rows were left out. Undefined if such a row is an error. */
  readonly skipped: { withoutSku: number; withoutCount: number } | undefined;
}

export const COLUMNS = { sku: 'sku', available: 'available', reserved: 'order_saga_reserved' };

export const COLUMNS_ADVICE =
  'For a shop’s export, pass --sku-column NAME and --available-column NAME. Rows without a SKU are then skipped.';

/** @throws Error that names the bad rows. */
export async function readCounts(
  text: Text,
  header: Header,
  options: TableOptions,
): Promise<Counts> {
  const { skuColumn = COLUMNS.sku, availableColumn = COLUMNS.available } = options;
  const namesCount = options.availableColumn !== undefined;
  const namesColumn = namesCount || options.skuColumn !== undefined;
  const names = header.cells.map(columnName);
  const skuAt = indexOf(names, skuColumn, header);
  const countAt = indexOf(names, availableColumn, header);
  const joinedNames = names.map((name) => name.replaceAll(/[ -]/g, '_'));
  const reservedAt = indexOf(joinedNames, COLUMNS.reserved, header);
  const doubts = createDoubtFinder(header, skuAt, countAt, options);
  const separators: Separators = { decimals: new Map(), groups: new Map(), readings: new Map() };
  /** Counts stay text at first, because a later cell of their column may decide how to read them. */
  const unread: (Omit<CountRow, 'available'> & { count: string; available: number })[] = [];
  const longRows: { line: number; sku: string; width: number }[] = [];
  const flaws: Finding[] = [];
  const negatives: Finding[] = [];
  const skipped = { withoutSku: 0, withoutCount: 0 };
  const rows = new Map<string, CountRow>();
  const summed = new Set<string>();
  let shortest: Row | undefined;

  function check(line: number, sku: string, read: () => void): void {
    try {
      read();
    } catch (error) {
      flaws.push({ line, sku, text: reasonOf(error) });
    }
  }

  function add(row: Row, sku: string): void {
    const { line, cells } = row;
    const count = unwrapped(cells[countAt] ?? '');
    checkShape(row, header, namesColumn);
    if (cells.length < (shortest?.cells.length ?? Infinity)) shortest = row;
    if (cells.length > names.length && longRows.length < STOCK_LIMITS.importRows)
      longRows.push({ line, sku, width: cells.length });
    noteSeparators(line, count, separators);
    const lacksSku = namesColumn && sku.trim() === '';
    // A row such as `MUG;Mug;0` in a file with commas only seems to have no count.
    const hasOtherSeparator = cells.length === 1 && /[,;\t|]/.test(sku);
    const lacksCount = namesCount && NO_COUNT.test(count.trim()) && !hasOtherSeparator;
    doubts.add(row);
    if (lacksSku) skipped.withoutSku += 1;
    else if (lacksCount) skipped.withoutCount += 1;
    else {
      const mark = unwrapped(cells[reservedAt] ?? '').trim();
      const exported = exportedBy(mark, Date.now());
      if (mark !== '' && exported === undefined)
        throw new Error(
          `${COLUMNS.reserved} must be empty or as "stock list" wrote it, not ${shown(mark)}. Write the count without a separator`,
        );
      const skuCell = skuIn(cells[skuAt] ?? '', namesColumn);
      unread.push({ line, count, available: 0, exported, ...skuCell });
    }
  }

  function availableIn({ line, sku, count }: (typeof unread)[number]): number {
    // In the format of `stock list`, -2 may be a typo, or be meant as a change.
    if (!namesCount || !isNegative(count)) return unitsIn(count, separators);
    // One warehouse's shortfall is owed from the others.
    return options.sumRows ? -unitsIn(withoutMinus(count), separators) : zeroFor(line, sku, count);
  }

  function zeroFor(line: number, sku: string, count: string): number {
    negatives.push({ line, sku, text: `available is ${shown(count)}, and is imported as 0` });
    return 0;
  }

  check(header.line, '', () => checkShape(header, header, false));
  if (flaws.length > 0) throw new Error(findingLines(flaws).join());
  await readRows(text, header, (row) => {
    // Joined files repeat the header.
    if ([skuAt, countAt].every((at) => columnName(row.cells[at] ?? '') === names[at])) return;
    const sku = unwrapped(row.cells[skuAt] ?? '');
    check(row.line, sku, () => add(row, sku));
    if (unread.length + flaws.length > STOCK_LIMITS.importRows)
      throw new Error(
        `It has more than ${STOCK_LIMITS.importRows} rows. Split it, and keep the rows of a SKU together.`,
      );
  });
  for (const row of unread) {
    check(row.line, row.sku, () => {
      row.available = availableIn(row);
      const first = rows.get(row.sku);
      if (first) summed.add(row.sku);
      rows.set(row.sku, first ? sumOf(first, row, options) : row);
    });
  }

  const errors = findingLines([...flaws, ...unevenRows(longRows, shortest ?? header)]);
  const needsAdvice = !namesColumn && flaws.some(({ sku }) => sku === '');
  if (errors.length > 0)
    throw new Error([...errors, ...(needsAdvice ? [COLUMNS_ADVICE] : [])].join('\n'));
  if (rows.size === 0 && skipped.withoutCount > 0)
    throw new Error(
      `The column ${availableColumn} has no count in any row with a SKU. Check --available-column.`,
    );
  if (rows.size === 0 && skipped.withoutSku > 0)
    throw new Error(`The column ${skuColumn} is empty in every row. Check --sku-column.`);
  return {
    rows: Array.from(rows.values(), (row) =>
      row.available < 0
        ? { ...row, available: zeroFor(row.line, row.sku, `${row.available}`) }
        : row,
    ),
    summed: summed.size,
    doubts: doubts.finish(),
    negatives,
    ambiguity: [...separators.readings.values()].join(' '),
    skipped: namesColumn ? skipped : undefined,
  };
}

function sumOf(first: CountRow, row: CountRow, { sumRows }: TableOptions): CountRow {
  if (!sumRows)
    throw new Error(
      `the SKU is also on line ${first.line}. Remove the wrong row. Only if its rows add up, such as one for each warehouse, pass --sum-rows`,
    );
  const exported = first.exported ?? row.exported;
  const other = row.exported ?? exported;
  if (exported?.reserved !== other?.reserved || exported?.onHand !== other?.onHand)
    throw new Error(`${COLUMNS.reserved} differs from line ${first.line}. Use one export`);
  const available = first.available + row.available;
  if (available <= STOCK_LIMITS.units) return { ...first, available, exported };
  throw new Error(`the rows of this SKU must add up to at most ${STOCK_LIMITS.units}`);
}

function indexOf(names: readonly string[], column: string, { line }: Header): number {
  const index = names.indexOf(columnName(column));
  if (index === names.lastIndexOf(columnName(column))) return index;
  throw new Error(`line ${line}: two columns are named ${column}. Rename one.`);
}
