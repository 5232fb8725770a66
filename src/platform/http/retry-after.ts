/**
 * Reads `Retry-After`, which has seconds or a date (RFC 9110, 10.2.3). Some services add decimals, as in `6.0`.
 *
 * @param dateMs the time by the sender's clock, which may differ from ours.
 * @returns NaN for any other value.
 */
export function retryAfterMs(value: string, dateMs = NaN): number {
  if (/^\d+(?:\.\d+)?$/.test(value)) return Math.round(Number(value) * 1_000);
  return parseHttpDate(value) - (Number.isNaN(dateMs) ? Date.now() : dateMs);
}

/** The asctime form names no zone, and `Date.parse` would take it for local time. */
export const parseHttpDate = (value: string): number =>
  /^[a-z]{3}/i.test(value) ? Date.parse(value.replace(/ \d{4}$/, '$& GMT')) : NaN;
