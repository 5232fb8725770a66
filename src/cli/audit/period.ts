import { InvalidArgumentError } from 'commander';
import { MOMENT_PATTERN, parseMoment } from '../../util/moment.ts';
import type { Period } from '../../util/moment.ts';
import { usageError } from '../exit-codes.ts';

const DAY_MS = 86_400_000;

export type { Period };

/** Parses a day, or a time with its offset. A day is in UTC until `periodOf` moves it into a zone. */
export function dayOrTime(value: string): Period {
  const period = /^[1-8]/.test(value) ? parseMoment(value) : undefined;
  if (period !== undefined) return period;
  throw new InvalidArgumentError(
    /^[1-8]/.test(value) && new RegExp(MOMENT_PATTERN).test(value)
      ? 'Its month has no such day.'
      : 'It must be a date such as 2026-01-31, or a time such as 2026-01-31T09:30:00Z.',
  );
}

/** `Intl` takes BST for Dhaka, and EST for a zone without summer time. The exceptions mean what they say. */
const ABBREVIATION = /^(?!UTC|GMT|CET|EET|MET|WET)[a-z]{3}$/i;

export function timeZone(value: string): string {
  if (ABBREVIATION.test(value))
    throw new InvalidArgumentError(
      'An abbreviation can mean another zone, or lack summer time. Use a name such as Europe/London.',
    );
  try {
    dateIn(value, 0);
    return value;
  } catch {
    throw new InvalidArgumentError('It must be an IANA time zone, such as Asia/Tokyo.');
  }
}

/** A missing end is today, or the other end's day if today would leave the period empty. @throws CommandFailure */
export function periodOf(
  first: Period | undefined,
  last: Period | undefined,
  now = new Date(),
  zone = 'UTC',
): Period {
  const inZone = (given: Period | undefined): Period | undefined =>
    given && given.to.getTime() - given.from.getTime() === DAY_MS
      ? dayIn(zone, given.from.getTime())
      : given;
  const dayAt = (ms: number): Period => dayIn(zone, dateIn(zone, ms));
  const end = inZone(last);
  const { from } = inZone(first) ?? dayAt(Math.min(now.getTime(), end?.from.getTime() ?? Infinity));
  const { to } = end ?? dayAt(Math.max(now.getTime(), from.getTime()));
  if (from >= to) throw usageError('--from is after --to.');
  return { from, to };
}

/** Both ends are inclusive, as in the options. */
export function periodInWords({ from, to }: Period, zone = 'UTC'): string {
  const [firstMs, lastMs] = [from.getTime(), to.getTime() - 1];
  const beginsDay = (ms: number): boolean => dateIn(zone, ms) !== dateIn(zone, ms - 1);
  if (!beginsDay(firstMs) || !beginsDay(lastMs + 1))
    return `from ${from.toISOString()} to ${new Date(lastMs).toISOString()}`;
  const text = (ms: number): string => new Date(dateIn(zone, ms)).toISOString().slice(0, 10);
  return `from ${text(firstMs)} to ${text(lastMs)}${zone === 'UTC' ? '' : ` in ${zone}`}`;
}

/** Writes times with the zone's offset, such as 2026-02-01T08:30:00.000+09:00, so that their day is the shop's. */
export function isoTimesIn(zone = 'UTC'): (time: string) => string {
  const format = new Intl.DateTimeFormat('en-US', { timeZone: zone, timeZoneName: 'longOffset' });
  return (time) => {
    const ms = Date.parse(time);
    const offset = /(?<=GMT)(?!\+00:00)[+-]\d\d:\d\d/.exec(format.format(ms))?.[0] ?? 'Z';
    const aheadMs = -Date.parse(`1970-01-01T00:00:00${offset}`);
    return new Date(ms + aheadMs).toISOString().replace('Z', offset);
  };
}

/** A zone's date at a moment, as the start of that date in UTC. */
function dateIn(zone: string, ms: number): number {
  const parts = new Intl.DateTimeFormat('en-US', { timeZone: zone }).formatToParts(ms);
  const part = (name: string): number => Number(parts.find(({ type }) => type === name)?.value);
  return Date.UTC(part('year'), part('month') - 1, part('day'));
}

const dayIn = (zone: string, dateMs: number): Period => ({
  from: startIn(zone, dateMs),
  to: startIn(zone, dateMs + DAY_MS),
});

/** A binary search, because a change of the clocks can skip or repeat midnight. */
function startIn(zone: string, dateMs: number): Date {
  let [before, within] = [dateMs - DAY_MS, dateMs + DAY_MS];
  while (within - before > 1) {
    const middle = Math.floor((before + within) / 2);
    if (dateIn(zone, middle) < dateMs) before = middle;
    else within = middle;
  }
  return new Date(within);
}
