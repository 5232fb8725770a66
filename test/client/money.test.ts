import assert from 'node:assert/strict';
import { money } from '../../src/client/order.ts';
import { withAsciiDigits } from '../support/locale.ts';

const DECIMAL_MARK = new Intl.NumberFormat([], { style: 'currency', currency: 'USD' })
  .formatToParts(1)
  .find(({ type }) => type === 'decimal')!.value;

/** The number in a text of this process's locale, such as 1999.00 in "1.999,00 €". */
const numberIn = (text: string): string =>
  /\d.*\d/
    .exec(withAsciiDigits(text))![0]
    .split(DECIMAL_MARK)
    .map((part) => part.replaceAll(/\D/g, ''))
    .join('.');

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

      assert.equal(numberIn(shown), text);
    });
  }

  it('shows the largest amount to the last digit', () => {
    const shown = money(Number.MAX_SAFE_INTEGER, 'KWD');

    assert.equal(numberIn(shown), '9007199254740.991');
  });
});
