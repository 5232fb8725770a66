import assert from 'node:assert/strict';
import { timeOf } from '../../src/client/order.js';

describe('times for people', () => {
  it('have a date where they are of another day', () => {
    const now = new Date();
    const lastWeek = new Date(now.getTime() - 7 * 86_400_000);

    assert.match(timeOf(now), /^\d?\d:\d\d:\d\d$/);
    assert.match(timeOf(lastWeek), /\d\D+\d+.*\d?\d:\d\d:\d\d$/);
    assert.notEqual(timeOf(lastWeek), timeOf(now));
  });
});
