import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { CURRENCIES } from '../../src/domain/currencies.ts';
import { formatMoney } from '../../src/domain/money.ts';
import { toMajorUnits, toMinorUnits } from '../../src/console/amount.ts';

describe('amounts typed in the console', () => {
  it('convert exactly, with the decimals of their currency', () => {
    const cases = [
      ['19.99', 'USD', 1999],
      ['1.15', 'USD', 115],
      [' 19.9 ', 'USD', 1990],
      ['.5', 'USD', 50],
      ['45', 'USD', 4500],
      ['1000', 'JPY', 1000],
      ['1000.00', 'JPY', 1000],
      ['1.005', 'KWD', 1005],
      ['90071992547409.91', 'USD', Number.MAX_SAFE_INTEGER],
    ] as const;
    for (const [text, currency, minor] of cases) assert.equal(toMinorUnits(text, currency), minor);
  });

  it('take either decimal mark, thousands separators, the currency’s sign and other digits', () => {
    const cases = {
      EUR: {
        1050: ['10,50', '10,5', '€10.50', '10,50\u00a0€', 'eur 10,50', '１０，５０', '\u200e10.50'],
        105_000: ['1 050', '1\u202f050,00 €', '1.050,00', '1,050.00', '1’050.00', '1050,-'],
        105_000_000: ['1.050.000', '1,050,000'],
        5: ['0,050', ',05'],
      },
      USD: { 50: ['$.50', 'US$ 0.50', '$0.50 USD'] },
      DKK: { 5000: ['kr. 50', '50 kr.', 'kr50'] },
      INR: { 10_000_050: ['₹1,00,000.50'] },
      JPY: { 1050: ['1,050', '1.050', '￥１，０５０', '1050円', '1,050.00'] },
      KWD: { 1050: ['1.050', '1,05', '١٫٠٥'], 1_050_500: ['1,050.500', '1.050,500', '1050,500'] },
    };
    for (const [currency, amounts] of Object.entries(cases)) {
      for (const [minor, texts] of Object.entries<string[]>(amounts)) {
        for (const text of texts) assert.equal(toMinorUnits(text, currency), Number(minor), text);
      }
    }
  });

  it('are rejected with the fix if they would need rounding or a guess', () => {
    const cases = [
      ['1,050', 'EUR', 'Amount 1,050 is ambiguous. Write 1050, or 1.05.'],
      ['€1.050', 'EUR', 'Amount 1.050 is ambiguous. Write 1050, or 1.05.'],
      ['1.005', 'USD', 'Amount 1.005 is ambiguous. Write 1005, or at most 2 decimals.'],
      ['1,050', 'KWD', 'Amount 1,050 is ambiguous. Write 1050, or 1.050.'],
      ['0.005', 'USD', 'Amount must have at most 2 decimals in USD.'],
      ['10,5', 'JPY', 'Amount must have no decimals in JPY.'],
      ['90071992547409.92', 'USD', 'Amount is too large.'],
    ] as const;
    for (const [text, currency, message] of cases) {
      assert.throws(() => toMinorUnits(text, currency), { message });
    }
  });

  it('are rejected if they are not one number in the order’s currency', () => {
    const message = 'Amount must be a number in EUR, such as 10.50.';
    const malformed = ['', '.', '€', '-1', '(5)', '1e2', '10²', '10 50', '1,0,5', '1,050,00'];
    for (const text of [...malformed, '1.05.000,0,0', '10€50', '$5', '5 USD', 'EUR.50']) {
      assert.throws(() => toMinorUnits(text, 'EUR'), { message }, text);
    }
  });

  it('can be pasted from the console’s own pages, in every currency', () => {
    for (const currency of CURRENCIES) {
      for (const minor of [1, 1050, 100_000, 123_456_789]) {
        assert.equal(toMinorUnits(formatMoney(minor, currency), currency), minor, currency);
      }
    }
  });

  it('read back as the amount that was shown', async () => {
    const isSame = (minor: number, currency: string): boolean =>
      toMinorUnits(toMajorUnits(minor, currency), currency) === minor;

    await fc.assert(fc.property(fc.maxSafeNat(), fc.constantFrom('JPY', 'USD', 'KWD'), isSame), {
      seed: 1,
    });
  });
});
