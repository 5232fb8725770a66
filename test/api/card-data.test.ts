import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { createRandom } from '../support/random.ts';
import { findCardNumber, isCardNumber } from '../../src/api/hooks/card-data.ts';
import type { JsonPath } from '../../src/api/hooks/card-data.ts';
import { SEED } from '../support/seed.ts';

/** Numbers that the networks publish for tests. */
const CARDS = [
  '4111111111111111',
  '4242424242424242',
  '6205500000000000004',
  '5555555555554444',
  '2223003122003222',
  '2720994326581252',
  '378282246310005',
  '30569309025904',
  '38520000023237',
  '3530111333300000',
  '6011111111111117',
  '6221260000000000',
  '6304000000000000',
  '2200000000000004',
];

/** The ends of the issuers' ranges, and their usual lengths. Source: ISO/IEC 7812 ranges as published. */
const ISSUERS: Readonly<Record<string, readonly [prefixes: string, lengths: readonly number[]]>> = {
  Visa: ['4', [16]],
  Mastercard: ['51 52 53 54 55 2221 2299 23 26 270 271 2720', [16]],
  'American Express': ['34 37', [15]],
  'Diners Club': ['300 305 309 36 38 39', [14, 16]],
  JCB: ['3528 3529 353 358 3589', [16]],
  Discover: ['6011 644 649 65', [16]],
  UnionPay: ['62', [16, 19]],
  Maestro: ['50 56 57 58 63 67', [16]],
  RuPay: ['60 81 82 508', [16]],
  Mir: ['2200 2204', [16]],
};
const NO_ISSUER =
  '0 1 7 9 2199 2205 2220 2721 28 306 308 31 32 33 351 3527 359 61 640 643 66 68 69 80 83 89';

/** A number with this prefix and length, and a valid Luhn digit. */
function numberOf(prefix: string, length: number): string {
  const payload = prefix.padEnd(length - 1, '3759201846');
  const sum = payload
    .split('')
    .toReversed()
    .map((digit, index) => Number(digit) * (index % 2 === 0 ? 2 : 1))
    .reduce((total, value) => total + (value > 9 ? value - 9 : value), 0);
  return payload + String((10 - (sum % 10)) % 10);
}

describe('card data', () => {
  for (const [issuer, [prefixes, lengths]] of Object.entries(ISSUERS)) {
    it(`detects the numbers of ${issuer}, unless the Luhn digit is wrong`, () => {
      for (const prefix of prefixes.split(' ')) {
        for (const length of lengths) {
          const card = numberOf(prefix, length);
          const wrong = card.slice(0, -1) + String((Number(card.at(-1)) + 1) % 10);

          assert.ok(isCardNumber(card), card);
          assert.ok(isCardNumber(card.replace(/(....)(?=.)/g, '$1 ')), `${card} in fours`);
          assert.ok(isCardNumber(card.replace(/(....)(?=.)/g, '$1-')), `${card} dashed`);
          assert.ok(!isCardNumber(wrong), wrong);
        }
      }
    });
  }

  it('ignores numbers with an unknown prefix or another length', () => {
    const numbers = NO_ISSUER.split(' ').flatMap((prefix) =>
      [13, 15, 16, 19].map((length) => numberOf(prefix, length)),
    );
    numbers.push(
      ...[12, 13, 14, 15, 17, 18, 19, 20].flatMap((n) => [numberOf('4', n), numberOf('55', n)]),
    );
    numbers.push(numberOf('37', 16), numberOf('62', 13), numberOf('62', 20));

    assert.deepEqual(numbers.filter(isCardNumber), []);
  });

  it('is found in every string and field name of a body, except in a SKU', async () => {
    const card = '4111111111111111';
    const isSku = (at: JsonPath): boolean => at.join() === 'items,0,sku';
    const name = fc.stringMatching(/^[a-z]{1,4}$/);
    const path = fc.array(fc.oneof(name, fc.nat({ max: 2 })), { maxLength: 5 });
    const build = (steps: readonly (string | number)[], leaf: unknown): unknown =>
      steps.reduceRight<unknown>(
        (inner, step) =>
          typeof step === 'string' ? { a: 1, [step]: inner } : [...Array(step).keys(), inner],
        leaf,
      );

    await fc.assert(
      fc.property(path, (steps) => {
        assert.deepEqual(findCardNumber(build(steps, card), isSku), steps);
        assert.deepEqual(findCardNumber(build(steps, { [card]: 1 }), isSku), steps);
        assert.equal(findCardNumber(build(steps, 'x'), isSku), undefined);
      }),
    );
    assert.equal(findCardNumber({ items: [{ sku: card, quantity: 1 }] }, isSku), undefined);
    assert.deepEqual(findCardNumber({ sku: card }, isSku), ['sku']);
  });

  for (const card of CARDS) {
    it(`detects ${card}`, () => {
      assert.ok(isCardNumber(card));
    });
  }

  for (const text of [
    '4111 1111 1111 1111',
    '4111-1111-1111-1111',
    '4111\u00a01111\u20111111 \t 1111',
    '4111.1111.1111.1111',
    '4111_1111_1111_1111',
    ' 3782 822463 10005 ',
    '４１１１１１１１１１１１１１１１',
    '4111111111111111|12|2027|123',
    '4111111111111111:1227',
    '4111111111111111/123',
    '4111111111111111, exp: 1/27, CVC 123',
    '4111-1111-1111-1111 123 12/27',
    '4111 1111 1111 1111 12/27 123',
    '4111111111111111 123',
    '378282246310005 1234',
    '4111\u200b1111\u00ad1111\u22121111',
  ]) {
    it(`finds it in ${JSON.stringify(text)}`, () => {
      assert.ok(isCardNumber(text));
    });
  }

  for (const [text, why] of [
    ['4111111111111112', 'a wrong Luhn digit'],
    ['1000000000000008', 'no issuer'],
    ['9999999999999995', 'no issuer'],
    ['424242424242', 'twelve digits'],
    ['41111111111111111111', 'twenty digits'],
    ['gid://shopify/Customer/6201722765383', 'part of an id'],
    ['order-5512345678907', 'part of an id'],
    ['5512345678907', 'thirteen digits'],
    ['4111111111111_111', 'two ids, joined'],
    ['41/11111111111111', 'two ids, joined'],
    ['cus_4111111111111111', 'part of an id'],
    ['4111111111111111@example.com', 'part of an address'],
    ['4111111111111111-7', 'no expiry or CVC follows'],
    ['4111111111111111123', 'nineteen digits'],
    ['41111111-1111-1111-1111-111111111111', 'a UUID of digits'],
    ['', 'nothing'],
    ['pm_ok', 'no digits'],
    ['3f2b8c5e-9d1a-4f60-8e57-0c4d1b7a6e2f', 'a UUID'],
    ['a4111111-1111-1111-81a5-0c4d1b7a6e2f', 'a UUID with such a run'],
    ['retry of A4111111-1111-1111-81A5-0C4D1B7A6E2F', 'a UUID within a text'],
    ['abcd41111111111111110c4d1b7a6e2f', 'a UUID without its dashes'],
  ] as const) {
    it(`ignores ${JSON.stringify(text)}: ${why}`, () => {
      assert.ok(!isCardNumber(text));
    });
  }

  it('ignores random UUIDs, which are common as keys', async () => {
    const uuids = await fc.sample(fc.noBias(fc.uuid({ version: 4 })), { numRuns: 20_000 });

    assert.deepEqual(uuids.filter(isCardNumber), []);
  });

  it('mistakes few random numeric IDs for card numbers', () => {
    const random = createRandom(String(SEED), 'ids');
    const digits = (length: number): string =>
      Array.from({ length }, () => random.between(0, 9)).join('');
    const letters = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';
    const ulid = (): string =>
      `01K${Array.from({ length: 23 }, () => letters[random.between(0, 31)]).join('')}`;
    const rejected = (make: () => string): number =>
      Array.from({ length: 5_000 }, make).filter(isCardNumber).length / 5_000;

    assert.equal(
      rejected(() => `order-${digits(10)}`),
      0,
    );
    assert.equal(
      rejected(() => `17${digits(11)}`),
      0,
    );
    assert.equal(
      rejected(() => `2026-12-01-${digits(6)}`),
      0,
    );
    for (const make of [ulid, () => digits(13), () => `order-${digits(16)}`]) {
      assert.equal(rejected(make), 0);
    }
    // One in ten has a valid Luhn digit, and a third have an issuer's prefix, so IDs should not be plain numbers.
    assert.ok(rejected(() => digits(16)) < 0.06);
  });
});
