import assert from 'node:assert/strict';
import { timeOf } from '../../src/client/order.ts';
import { withAsciiDigits } from '../support/locale.ts';

describe('timeOf', () => {
  it('includes the date unless it is today', () => {
    const numbersOf = (date: Date): number[] =>
      withAsciiDigits(timeOf(date)).match(/\d+/g)!.map(Number);
    const today = new Date(new Date().setHours(17, 45, 59));

    const earlier = numbersOf(new Date(2020, 0, 2, 17, 45, 59));

    assert.deepEqual(numbersOf(today), [17, 45, 59]);
    assert.match(earlier.join(), /17,45,59/);
    assert.ok(earlier.length > 3);
  });
});
