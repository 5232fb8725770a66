import assert from 'node:assert/strict';
import type { Body } from '../../platform/downstream/response.js';

/**
 * Holds a line of a ledger against the request that it is of: what it has under a name of the body must be the body's.
 *
 * @returns the names of what it does not have.
 */
export function assertAsked(line: unknown, body: Body): readonly string[] {
  const members = Object(line) as Body;
  return Object.keys(body).filter((name) => {
    const asked = amountsIn(body, name);
    const booked = amountsIn(members, name);
    if (booked.length > 0) {
      assert.deepEqual(booked, asked, `the ledger has ${JSON.stringify(line)}`);
    }
    return booked.length < asked.length;
  });
}

/** Its numbers, and the currency that they are in: other texts may be written in another way. */
function amountsIn(members: Body, name: string): readonly unknown[] {
  const value = members[name];
  return name === 'currency' && typeof value === 'string'
    ? [value.toUpperCase()]
    : numbersIn(value);
}

/** Without their signs: an undo may be written as less than nothing. */
function numbersIn(value: unknown): readonly number[] {
  if (typeof value === 'number') return [Math.abs(value)];
  return typeof value === 'object' && value !== null ? Object.values(value).flatMap(numbersIn) : [];
}
