import assert from 'node:assert/strict';
import type { OrderDocument, ReviewEntry } from '../../../hammer/journal.ts';
import {
  CANCELLED,
  changeDocument,
  cleanRun,
  CONFIRMED,
  findingsOf,
  SOLD_OUT,
} from './clean-run.ts';
import type { Run } from './clean-run.ts';

const PASSED_AT = '2026-01-01T00:00:20.000Z';

const review = (orderId: string, change: Partial<ReviewEntry>): ReviewEntry => ({
  type: 'review',
  orderId,
  event: 'full refund',
  isCertain: true,
  isShown: false,
  passedAt: PASSED_AT,
  ...change,
});

const findings = (run: Run, invariant: string) =>
  findingsOf(run).filter((one) => one.startsWith(invariant)).length;

describe('checker.selftest: decisions', () => {
  for (const [what, change, seconds, count] of [
    ['a full refund', {}, 1, 1],
    ['a dispute', { event: 'dispute' }, 1, 1],
    ['a refund that it showed, however late', { isShown: true }, 30, 1],
    ['a refund that it could not read for a step deadline', {}, 6, 0],
    ['a refund that may not have happened', { isCertain: false }, 1, 0],
    ['a partial refund', { event: 'partial refund', isShown: true }, 1, 0],
  ] as const) {
    it(`${count ? 'catches' : 'allows'} a confirmation after ${what}`, () => {
      const run = cleanRun();
      const updatedAt = new Date(Date.parse(PASSED_AT) + seconds * 1_000).toISOString();
      changeDocument(run, CONFIRMED, { updatedAt });
      run.others.push(review(CONFIRMED, change));

      assert.equal(findings(run, 'I24'), count);
    });
  }

  const FAULT = { type: 'fault', edge: 'start', name: 'kill:worker', inFlight: 1 } as const;
  const WAITED = { name: 'custom#points', compensationState: 'done', waitingSince: PASSED_AT };
  const UNAVAILABLE = { reason: 'custom-unavailable' };
  const CASES: readonly [string, Partial<OrderDocument>, Run['others'], number][] = [
    ['that nobody asked for', {}, [], 1],
    ['after a partial refund', {}, [review(CANCELLED, { event: 'partial refund' })], 1],
    ['after a full refund', {}, [review(CANCELLED, {})], 0],
    ['of a terminated workflow', {}, [{ type: 'interference', orderId: CANCELLED }], 0],
    ['for a rejection that no service made', { reason: 'order-rejected' }, [], 1],
    ['as a duplicate, because no run restores a backup', { reason: 'duplicate-order' }, [FAULT], 1],
    ['for an outage that never was', UNAVAILABLE, [], 1],
    ['in an outage', UNAVAILABLE, [FAULT], 0],
    [
      'of a review in an outage',
      { ...UNAVAILABLE, steps: [{ ...WAITED, state: 'unknown' }] },
      [FAULT],
      1,
    ],
  ];
  for (const [what, document, entries, count] of CASES) {
    it(`${count ? 'catches' : 'allows'} a cancel ${what}`, () => {
      const run = cleanRun();
      changeDocument(run, SOLD_OUT, { reason: 'order-cancelled' });
      changeDocument(run, CANCELLED, document);
      run.others.push(
        { type: 'step-ledger', lines: [] },
        { type: 'interference', orderId: SOLD_OUT },
        ...entries,
      );

      assert.equal(findings(run, 'I25'), count);
    });
  }
});
