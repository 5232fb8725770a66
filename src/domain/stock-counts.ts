/** What an import makes of a file's counts. The dry run and the import both follow these rules. */
import { STOCK_LIMITS } from './limits.ts';

/** How many units of a SKU can be sold. */
export interface Count {
  readonly sku: string;
  readonly available: number;
  /** Set if the row comes from an export. */
  readonly exported?: Exported | undefined;
}

export interface Exported {
  /** The units that were reserved then. */
  readonly reserved: number;
  /** Whether that was less than `RECENT_EXPORT_MS` ago. */
  readonly isRecent: boolean;
}

/** Within this time, an edited count is taken to be from before the orders since. Later, it may as well be a new count. */
const RECENT_EXPORT_MS = 3_600_000;

/** What an export notes of a SKU. The letter keeps the end of a split count, such as 1,028, from passing for it. */
export const exportMark = (reserved: number, at: Date): string =>
  `r${reserved}@${at.toISOString().slice(0, 19)}Z`;

/** A mark without a time is old. The clock that wrote it may be ahead of this one. @returns undefined for other text. */
export function exportedBy(mark: string, nowMs: number): Exported | undefined {
  const [, units, time = ''] = /^r(\d+)(?:@([\dT:-]{19}Z))?$/i.exec(mark) ?? [];
  const isRecent = Math.abs(nowMs - Date.parse(time)) < RECENT_EXPORT_MS;
  return Number(units) <= STOCK_LIMITS.reserved ? { reserved: Number(units), isRecent } : undefined;
}

export interface Units {
  readonly onHand: number;
  readonly reserved: number;
}

export interface ImportResult {
  readonly created: number;
  readonly changed: number;
  readonly unchanged: number;
  /** How many edited rows had the orders since their export applied. */
  readonly adjusted: number;
  /** How many unedited rows have had orders since their export. They change nothing. */
  readonly uneditedWithOrders: number;
}

export interface Change {
  readonly sku: string;
  /** Available units, or null for a new SKU. A number is negative if more are reserved than on hand. */
  readonly from: number | null;
  readonly to: number;
  readonly onHand: number;
}

export interface ImportPlan<C extends Count> {
  readonly result: ImportResult;
  readonly changes: readonly Change[];
  /** The counts that have two readings. `afterOrders` is the one with the orders since. One of them stops the import. */
  readonly ambiguous: readonly { count: C; afterOrders: number }[];
}

export function planImport<C extends Count>(
  counts: readonly C[],
  known: ReadonlyMap<string, Units>,
): ImportPlan<C> {
  const changes: Change[] = [];
  const ambiguous: ImportPlan<C>['ambiguous'][number][] = [];
  const result = { created: 0, changed: 0, unchanged: 0, adjusted: 0, uneditedWithOrders: 0 };
  for (const count of counts) {
    const { sku, available, exported } = count;
    const now = known.get(sku);
    const reserved = now?.reserved ?? 0;
    const reservedThen = exported?.reserved ?? reserved;
    const reading = now === undefined ? 'as it stands' : readingOf(count, now);
    if (reading === 'ambiguous') {
      ambiguous.push({ count, afterOrders: available + reservedThen - reserved });
      continue;
    }
    if (reading === 'before the orders') result.adjusted += 1;
    if (reading === 'unedited' && reserved !== reservedThen) result.uneditedWithOrders += 1;
    const onHand = available + (reading === 'before the orders' ? reservedThen : reserved);
    if (reading === 'unedited' || reading === 'already true' || onHand === now?.onHand) {
      result.unchanged += 1;
    } else {
      result[now === undefined ? 'created' : 'changed'] += 1;
      changes.push({
        sku,
        from: now ? now.onHand - reserved : null,
        to: onHand - reserved,
        onHand,
      });
    }
  }
  return { result, changes, ambiguous };
}

type Reading = 'as it stands' | 'unedited' | 'before the orders' | 'already true' | 'ambiguous';

/** The first rule that applies decides. */
function readingOf({ available, exported }: Count, { onHand, reserved }: Units): Reading {
  if (exported === undefined) return 'as it stands';
  if (available + exported.reserved === onHand) return 'unedited';
  // An export shows an oversold SKU as 0. If that SKU has units to sell now, someone may as well have typed the 0.
  if (available === 0 && onHand < exported.reserved)
    return onHand <= reserved ? 'unedited' : 'ambiguous';
  if (reserved === exported.reserved) return 'as it stands';
  const isAvailableNow = available === Math.max(onHand - reserved, 0);
  if (!exported.isRecent) return isAvailableNow ? 'already true' : 'ambiguous';
  const wouldBeNegative = available + exported.reserved < reserved;
  return isAvailableNow || wouldBeNegative ? 'ambiguous' : 'before the orders';
}
