import assert from 'node:assert/strict';
import { timeOf } from '../../src/client/order.js';

describe('timeOf', () => {
  it('includes the date unless it is today', () => {
    const now = new Date();
    const lastWeek = new Date(now.getTime() - 7 * 86_400_000);

    assert.match(timeOf(now), /^\d?\d:\d\d:\d\d$/);
    assert.match(timeOf(lastWeek), /\d\D+\d+.*\d?\d:\d\d:\d\d$/);
    assert.notEqual(timeOf(lastWeek), timeOf(now));
  });
});
