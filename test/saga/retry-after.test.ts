import assert from 'node:assert/strict';
import { allowedDelayMs } from '../../src/saga/common/index.ts';

const HOUR_MS = 3_600_000;

describe('the retry after a service asks for a delay', () => {
  for (const [what, askedMs, leftMs, deadlineMs, expectedMs] of [
    ['waits as requested', 7_000, 19_000, 20_000, 7_000],
    ['waits as requested if one more attempt fits', 7_000, 8_000, 20_000, 7_000],
    ['comes before the deadline', 7_000, 5_000, 20_000, 2_500],
    ['comes before the deadline if an hour is requested', HOUR_MS, 19_000, 20_000, 9_500],
    ['comes after a minute if an hour is requested', HOUR_MS, 299_000, 300_000, 60_000],
    ['does not speed up near the deadline', 7_000, 1_000, 20_000, 2_000],
    ['never waits longer than requested', 500, 1_000, 20_000, 500],
  ] as const) {
    it(what, () => {
      assert.equal(allowedDelayMs(askedMs, leftMs, deadlineMs), expectedMs);
    });
  }

  it('waits at most a minute if there is no deadline', () => {
    assert.deepEqual([allowedDelayMs(7_000), allowedDelayMs(HOUR_MS)], [7_000, 60_000]);
  });
});
