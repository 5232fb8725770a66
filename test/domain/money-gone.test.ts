import assert from 'node:assert/strict';
import { whyMoneyIsGone } from '../../src/domain/money-gone.ts';
import { Story } from './money-story.ts';

describe('the money of an open order of 3000', () => {
  const CASES: readonly [string, (story: Story) => Story, string?][] = [
    ['a full refund', (s) => s.dashboardRefund(3_000), 'payment-refunded'],
    ['a pending one', (s) => s.dashboardRefund(3_000, 'pending'), 'payment-refunded'],
    ['two parts', (s) => s.dashboardRefund(1).dashboardRefund(2_999), 'payment-refunded'],
    ['a dispute of a part', (s) => s.dispute('needs_response', 1), 'payment-disputed'],
    ['a partial refund', (s) => s.dashboardRefund(2_999)],
    ['a failed refund', (s) => s.dashboardRefund(3_000, 'failed')],
    ['an inquiry', (s) => s.dispute('warning_needs_response')],
    ['a dispute that is won', (s) => s.dispute('won')],
    ['its own compensation, which a restore has hidden', (s) => s.callLands('succeeded')],
    ['a refund through the API, which proves that it was confirmed', (s) => s.ownRefund(3_000)],
  ];

  for (const [what, happen, cause] of CASES) {
    it(`is ${cause ? 'gone' : 'no cause for a cancel'} after ${what}`, () => {
      assert.equal(whyMoneyIsGone(happen(new Story('confirmed')).view), cause);
    });
  }

  it('is no cause for a cancel while it is only held', () => {
    const hold = { ...new Story('confirmed').view, state: 'authorized', amountCharged: 0 };

    assert.equal(whyMoneyIsGone(hold), undefined);
  });
});
