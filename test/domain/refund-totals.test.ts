import assert from 'node:assert/strict';
import { refundTotals } from '../../src/domain/account/refund-totals.ts';
import { Story } from './money-story.ts';

describe('refundTotals', () => {
  it('splits the refunds as the example in its comment does', () => {
    const story = new Story('confirmed').ownRefund(1_000);
    story.stuckRefund(800).callLands('pending');
    story.stuckRefund(600).resolveRefund();
    story.stuckRefund(400).resolveRefund();
    const { amountRefunded, amountPending } = story.money;
    const resolved = { name: 'refund', state: 'resolved' } as const;

    const totals = refundTotals({ status: 'confirmed', amountRefunded, amountPending }, [
      { amount: 1_000, status: 'succeeded', steps: [{ name: 'refund', state: 'done' }] },
      { amount: 800, status: 'pending', providerRefundId: 're_2' },
      { amount: 600, status: 'succeeded', steps: [resolved] },
      { amount: 400, status: 'succeeded', steps: [{ ...resolved, outcomeUnknown: true }] },
    ]);

    assert.equal(amountRefunded, 2_000);
    assert.deepEqual(totals, { refunded: 1_000, pending: 800, byOperator: 600, inDoubt: 400 });
  });
});
