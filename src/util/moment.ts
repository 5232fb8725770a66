/** Reads a date, or a time with its offset, in the spellings of ISO 8601 and RFC 3339. */

const DAY_MS = 86_400_000;

const DATE = '([0-9]{4})-?(0[1-9]|1[0-2])-?(0[1-9]|[12][0-9]|3[01])';
const TIME = '([01][0-9]|2[0-3])(?::?([0-5][0-9])(?::?([0-5][0-9])(?:[.,]([0-9]{1,9}))?)?)?';
/** In a query, a `+` that the client did not encode arrives as a space. */
const OFFSET = '[Zz]| ?([+ −-])([01][0-9]|2[0-3])(?::?([0-5][0-9]))?';

export const MOMENT_PATTERN = `^${DATE}(?:[Tt ]${TIME}(?:${OFFSET}))?$`;

/** `to` is exclusive. */
export interface Period {
  readonly from: Date;
  readonly to: Date;
}

/**
 * A date is its whole day in UTC, and a time is its whole millisecond.
 *
 * @returns undefined if the text does not match `MOMENT_PATTERN`, or its month has no such day.
 */
export function parseMoment(text: string): Period | undefined {
  const match = new RegExp(MOMENT_PATTERN).exec(text);
  if (match === null) return undefined;
  const [, year = '', month = '', day = '', hour, minute = '00', second = '00'] = match;
  const [fraction = '', sign = '+', hours = '00', minutes = '00'] = match.slice(7);
  const date = `${year}-${month}-${day}`;
  // JavaScript reads February 30 as a day in March.
  if (!new Date(date).toISOString().startsWith(date)) return undefined;
  const time = `${hour ?? '00'}:${minute}:${second}.${fraction.padEnd(3, '0').slice(0, 3)}`;
  const from = new Date(`${date}T${time}${'+ '.includes(sign) ? '+' : '-'}${hours}:${minutes}`);
  return { from, to: new Date(from.getTime() + (hour === undefined ? DAY_MS : 1)) };
}
