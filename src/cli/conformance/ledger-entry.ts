import assert from 'node:assert/strict';
import type { Body } from '../../platform/downstream/response.ts';

/**
 * Compares a ledger entry's amounts with the request's, in each field that both have.
 *
 * @returns the request fields whose amounts the entry lacks.
 */
export function assertEntryMatches(entry: unknown, body: Body): readonly string[] {
  const fields = Object(entry) as Body;
  return Object.keys(body).filter((name) => {
    const requested = amountsIn(body, name);
    const recorded = amountsIn(fields, name);
    if (recorded.length > 0) {
      assert.deepEqual(recorded, requested, `the ledger has ${JSON.stringify(entry)}`);
    }
    return recorded.length < requested.length;
  });
}

/** Only numbers and the currency are compared, because a ledger may spell other text differently. */
function amountsIn(fields: Body, name: string): readonly unknown[] {
  const value = fields[name];
  return name === 'currency' && typeof value === 'string'
    ? [value.toUpperCase()]
    : numbersIn(value);
}

/** Drops the signs, because a ledger may record a compensation as a negative amount. */
function numbersIn(value: unknown): readonly number[] {
  if (typeof value === 'number') return [Math.abs(value)];
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(numbersIn) : [];
}
