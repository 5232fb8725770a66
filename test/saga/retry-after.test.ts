import assert from 'node:assert/strict';
import { allowedDelayMs } from '../../src/saga/common/index.js';

const HOUR_MS = 3_600_000;

describe('a service that says when to come back', () => {
  for (const [what, askedMs, leftMs, deadlineMs, expectedMs] of [
    ['is left alone for as long', 7_000, 19_000, 20_000, 7_000],
    ['is left alone for as long where one more attempt fits in', 7_000, 8_000, 20_000, 7_000],
    ['is asked again within the deadline', 7_000, 5_000, 20_000, 2_500],
    ['is asked again within the deadline where it says an hour', HOUR_MS, 19_000, 20_000, 9_500],
    ['is asked again after a minute where it says an hour', HOUR_MS, 299_000, 300_000, 60_000],
    ['is not asked ever faster at the end', 7_000, 1_000, 20_000, 2_000],
    ['is not left alone for longer than it says', 500, 1_000, 20_000, 500],
  ] as const) {
    it(what, () => {
      assert.equal(allowedDelayMs(askedMs, leftMs, deadlineMs), expectedMs);
    });
  }

  it('is asked again after a minute where there is no deadline', () => {
    assert.deepEqual([allowedDelayMs(7_000), allowedDelayMs(HOUR_MS)], [7_000, 60_000]);
  });
});
