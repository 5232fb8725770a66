import { InvalidArgumentError } from 'commander';
import { MOMENT_PATTERN, parseMoment } from '../../util/moment.js';
import type { Period } from '../../util/moment.js';
import { usageError } from '../exit-codes.js';

const DAY_MS = 86_400_000;

export type { Period };

/** Parses a day, which is whole and in UTC, or a time with its offset. */
export function dayOrTime(value: string): Period {
  const period = /^[1-8]/.test(value) ? parseMoment(value) : undefined;
  if (period !== undefined) return period;
  throw new InvalidArgumentError(
    /^[1-8]/.test(value) && new RegExp(MOMENT_PATTERN).test(value)
      ? 'Its month has no such day.'
      : 'It must be a date such as 2026-01-31, or a time such as 2026-01-31T09:30:00Z.',
  );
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
