import { InvalidArgumentError } from 'commander';
import { usageError } from '../exit-codes.js';

const DAY_MS = 86_400_000;

/** `to` is exclusive. */
export interface Period {
  readonly from: Date;
  readonly to: Date;
}

/** Parses a day, which is whole and in UTC, or a time with its offset. */
export function dayOrTime(value: string): Period {
  const [, day, time] = /^([1-8]\d{3}-\d\d-\d\d)(T[\d:.]+(?:Z|[+-]\d\d:\d\d))?$/.exec(value) ?? [];
  const start = Date.parse(value);
  if (day === undefined || Number.isNaN(start)) {
    throw new InvalidArgumentError(
      'It must be a date such as 2026-01-31, or a time such as 2026-01-31T09:30:00Z.',
    );
  }
  // JavaScript reads February 30 as a day in March.
  if (!new Date(day).toISOString().startsWith(day))
    throw new InvalidArgumentError('Its month has no such day.');
  return { from: new Date(start), to: new Date(start + (time === undefined ? DAY_MS : 1)) };
}

/** A missing end is today, or the other end's day if today would leave the period empty. @throws CommandFailure */
export function periodOf(
  first: Period | undefined,
  last: Period | undefined,
  now = new Date(),
): Period {
  const startOfDay = (time: Date): number => Math.floor(time.getTime() / DAY_MS) * DAY_MS;
  const from = first?.from ?? new Date(Math.min(startOfDay(now), startOfDay(last?.from ?? now)));
  const to = last?.to ?? new Date(Math.max(startOfDay(now), startOfDay(from)) + DAY_MS);
  if (from >= to) throw usageError('--from is after --to.');
  return { from, to };
}

/** Both ends are inclusive, as in the options. */
export function periodInWords({ from, to }: Period): string {
  const isWholeDays = from.getTime() % DAY_MS === 0 && to.getTime() % DAY_MS === 0;
  const text = (ms: number): string =>
    new Date(ms).toISOString().slice(0, isWholeDays ? 10 : undefined);
  return `from ${text(from.getTime())} to ${text(to.getTime() - 1)}`;
}
