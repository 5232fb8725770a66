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
  /** The total then, which only a new count changes. Some stored exports lack it. */
  readonly onHand?: number | undefined;
  /** Whether that was less than `RECENT_EXPORT_MS` ago. */
  readonly isRecent: boolean;
}

/** Within this time, an edited count is taken to be from before the orders since. Later, it may as well be a new count. */
const RECENT_EXPORT_MS = 3_600_000;

/**
 * What an export notes of a SKU. The letter keeps a spreadsheet from reading it as a date or a fraction, and the end of a
 * split count, such as 1,028, from passing for it.
 */
export const exportMark = ({ reserved, onHand }: Units, at: Date): string =>
  `r${reserved}/${onHand}@${at.toISOString().slice(0, 19)}Z`;

/** A mark without a time is old. The clock that wrote it may be ahead of this one. @returns undefined for other text. */
export function exportedBy(mark: string, nowMs: number): Exported | undefined {
  const [, units, total, time = ''] = /^r(\d+)(?:\/(\d+))?(?:@([\dT:-]{19}Z))?$/i.exec(mark) ?? [];
  const reserved = Number(units);
  const onHand = total === undefined ? undefined : Number(total);
  const isRecent = Math.abs(nowMs - Date.parse(time)) < RECENT_EXPORT_MS;
  const isValid = Math.max(reserved, onHand ?? 0) <= STOCK_LIMITS.reserved;
  return isValid ? { reserved, onHand, isRecent } : undefined;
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
  /** The counts that have two readings, which `reason` names. One of them stops the import. */
  readonly ambiguous: readonly { count: C; reason: string }[];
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
    if (typeof reading === 'object') {
      ambiguous.push({ count, reason: reading.reason });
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

type Reading = 'as it stands' | 'unedited' | 'before the orders' | 'already true' | Ambiguity;

interface Ambiguity {
  readonly reason: string;
}

/** The first rule that applies decides. */
function readingOf({ available, exported }: Count, { onHand, reserved }: Units): Reading {
  if (exported === undefined) return 'as it stands';
  if (available + exported.reserved === onHand) return 'unedited';
  const availableNow = Math.max(onHand - reserved, 0);
  const isAvailableNow = available === availableNow;
  // Even an unedited row has two readings here, because it may be meant to reverse a bad count.
  if (onHand !== exported.onHand)
    return isAvailableNow ? 'already true' : afterRecount(available, availableNow, exported);
  // An export shows an oversold SKU as 0.
  if (available === Math.max(onHand - exported.reserved, 0)) return 'unedited';
  if (reserved === exported.reserved) return 'as it stands';
  const lessOrders = available + exported.reserved - reserved;
  if (!exported.isRecent)
    return isAvailableNow ? 'already true' : afterOrders(available, lessOrders);
  return isAvailableNow || lessOrders < 0
    ? afterOrders(available, lessOrders)
    : 'before the orders';
}

function afterRecount(available: number, availableNow: number, { onHand }: Exported): Ambiguity {
  const cause =
    onHand === undefined
      ? 'its export lacks the total on hand, so its count may have been set since'
      : 'its count has been set since the export';
  return { reason: `${cause}. The row says ${available}, and ${availableNow} are available now` };
}

const afterOrders = (available: number, lessOrders: number): Ambiguity => ({
  reason: `it has had orders since the export. If ${available} is its count now, ${available} are available. If that was its count then, ${lessOrders} are`,
});
