import assert from 'node:assert/strict';
import { exportedBy, exportMark, planImport } from '../../src/domain/stock-counts.ts';
import type { Units } from '../../src/domain/stock-counts.ts';

const AT = new Date('2027-01-08T09:30:00Z');
const HOUR_MS = 3_600_000;

describe('an export’s mark', () => {
  it('begins with a letter, has no separator, and is read as it was written', () => {
    for (const onHand of [0, 12, 2 ** 31 - 1]) {
      const mark = exportMark({ reserved: 3, onHand }, AT);

      assert.equal(mark, `r3/${onHand}@2027-01-08T09:30:00Z`);
      assert.deepEqual(exportedBy(mark, AT.getTime()), { reserved: 3, onHand, isRecent: true });
    }
  });

  for (const mark of ['3/12', 'r3/', 'r/12', 'r3/-1', 'r3/1.5', 'r3/12/1', 'r3/2147483648']) {
    it(`is not ${mark}`, () => {
      assert.equal(exportedBy(mark, AT.getTime()), undefined);
    });
  }
});

describe('an import of an exported row', () => {
  const NUMBERS = [0, 1, 2, 3, 4, 5];
  const STOCKS = NUMBERS.flatMap((onHand) => NUMBERS.map((reserved) => ({ onHand, reserved })));
  const availableOf = ({ onHand, reserved }: Units) => Math.max(onHand - reserved, 0);

  /** Each count, for each stock at the export and at the import. */
  const CASES = STOCKS.flatMap((before) =>
    STOCKS.flatMap((now) =>
      NUMBERS.flatMap((count) => [0, HOUR_MS].map((ageMs) => ({ before, now, count, ageMs }))),
    ),
  );

  /** @returns the total on hand after the import. */
  function outcomeOf(one: (typeof CASES)[number], mark = exportMark(one.before, AT)) {
    const exported = exportedBy(mark, AT.getTime() + one.ageMs);
    const row = { sku: 'A', available: one.count, exported };
    const { changes, ambiguous } = planImport([row], new Map([['A', one.now]]));
    return ambiguous.length > 0 ? 'rejected' : (changes[0]?.onHand ?? one.now.onHand);
  }

  function keptOrRejected({ before, now, count }: (typeof CASES)[number]) {
    const agrees = count + before.reserved === now.onHand || count === availableOf(now);
    return agrees ? now.onHand : 'rejected';
  }

  it('is rejected after a newer count, unless it agrees with that', () => {
    for (const one of CASES.filter(({ before, now }) => before.onHand !== now.onHand))
      assert.equal(outcomeOf(one), keptOrRejected(one), JSON.stringify(one));
  });

  it('follows the same rule if its mark has no total', () => {
    for (const one of CASES) {
      const mark = exportMark(one.before, AT).replace(/\/\d+/, '');
      assert.equal(outcomeOf(one, mark), keptOrRejected(one), JSON.stringify(one));
    }
  });

  it('changes nothing if it is unedited, whatever was sold or returned since', () => {
    for (const one of CASES) {
      const { before, now, count } = one;
      if (before.onHand === now.onHand && count === availableOf(before))
        assert.equal(outcomeOf(one), now.onHand, JSON.stringify(one));
    }
  });

  it('changes nothing when it is repeated', () => {
    for (const one of CASES) {
      const onHand = outcomeOf(one);
      if (onHand !== 'rejected')
        assert.equal(
          outcomeOf({ ...one, now: { ...one.now, onHand } }),
          onHand,
          JSON.stringify(one),
        );
    }
  });
});
