import assert from 'node:assert/strict';
import { money } from '../../src/client/order.js';

describe('money', () => {
  for (const [currency, text] of [
    ['JPY', '199900'],
    ['EUR', '1999.00'],
    // HUF has no fractional coins, but ISO 4217 still gives it two decimals.
    ['HUF', '1999.00'],
    ['IQD', '199.900'],
    ['HRK', '1999.00'],
  ] as const) {
    it(`shows 199900 minor units of ${currency} as ${text}`, () => {
      const shown = money(199_900, currency);

      assert.equal(shown.replaceAll(/[^0-9.]/g, ''), text);
    });
  }

  it('shows the largest amount to the last digit', () => {
    const shown = money(Number.MAX_SAFE_INTEGER, 'KWD');

    assert.equal(shown.replaceAll(/[^0-9.]/g, ''), '9007199254740.991');
  });
});
