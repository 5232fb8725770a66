import assert from 'node:assert/strict';
import fc from 'fast-check';
import { toMajorUnits, toMinorUnits } from '../../src/console/amount.js';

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

  it('are rejected if they would need rounding or a guess', () => {
    for (const text of [
      '',
      '.',
      '1.005',
      '1,000',
      '1 000',
      '-1',
      '1e2',
      '$5',
      '90071992547409.92',
    ]) {
      assert.equal(toMinorUnits(text, 'USD'), undefined, text);
    }
    assert.equal(toMinorUnits('10.5', 'JPY'), undefined);
  });

  it('read back as the amount that was shown', () => {
    const isSame = (minor: number, currency: string): boolean =>
      toMinorUnits(toMajorUnits(minor, currency), currency) === minor;

    fc.assert(fc.property(fc.maxSafeNat(), fc.constantFrom('JPY', 'USD', 'KWD'), isSame), {
      seed: 1,
    });
  });
});
