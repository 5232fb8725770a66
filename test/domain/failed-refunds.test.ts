import assert from 'node:assert/strict';
import { withView } from '../../src/domain/account/facts/payment-record.ts';
import { Story } from './money-story.ts';

/** What each failed refund still owes, by its ID. The charge is 3,000. */
function owedIn(story: Story): Record<string, number> {
  const { failedRefunds, allocation } = story.migrate().account;
  return Object.fromEntries(
    failedRefunds.map(({ refundId, left }) => [refundId, allocation.isDisputed ? 0 : left]),
  );
}

const failed = (story: Story, amount: number): Story =>
  story.ownRefund(amount).refundEnds('failed');

const CASES: readonly (readonly [string, (story: Story) => Story, Record<string, number>])[] = [
  ['nothing without a failure', (s) => s.ownRefund(500).dashboardRefund(500), {}],
  ['all of a refund that nothing follows', (s) => failed(s, 500), { 'own-1': 500 }],
  [
    'all of it, although the same amount was requested before the failure',
    (s) => s.ownRefund(500).ownRefund(500).refundEnds('failed', 1),
    { 'own-1': 500 },
  ],
  ['the rest after a smaller refund', (s) => failed(s, 900).ownRefund(600), { 'own-1': 300 }],
  [
    'nothing after several refunds of its sum, whoever made them',
    (s) => failed(s, 900).ownRefund(600).dashboardRefund(300),
    { 'own-1': 0 },
  ],
  [
    'nothing while its replacement is stuck',
    (s) => failed(s, 900).stuckRefund(900),
    { 'own-1': 0 },
  ],
  [
    'the same money once, if the replacement fails too',
    (s) => failed(failed(s, 900), 900),
    { 'own-1': 0, 'own-2': 900 },
  ],
  [
    'the newer failure, if one refund follows two',
    (s) =>
      s.ownRefund(500).ownRefund(700).refundEnds('failed', 1).refundEnds('failed').ownRefund(600),
    { 'own-1': 0, 'own-2': 600 },
  ],
  [
    'the other failure, after one is paid outside',
    (s) =>
      s.ownRefund(500).ownRefund(700).refundEnds('failed', 1).refundEnds('failed').settleRefund(),
    { 'own-1': 500, 'own-2': 0 },
  ],
  [
    'nothing if one failure is paid outside, and a later one is replaced',
    (s) => failed(failed(s, 900).settleRefund(), 600).ownRefund(600),
    { 'own-1': 0, 'own-2': 0 },
  ],
  [
    'nothing if a dashboard refund has taken the money of a rejected one',
    (s) => s.stuckRefund(2_000).dashboardRefund(2_000).refundIsRejected(),
    { 'own-1': 0 },
  ],
  [
    'a rejected one whose dashboard refund has failed too, once',
    (s) => s.stuckRefund(900).dashboardRefund(900, 'failed').refundIsRejected(),
    { 'own-1': 900, re_1: 0 },
  ],
  [
    'a failed dashboard refund',
    (s) => s.ownRefund(400).dashboardRefund(400).refundEnds('failed'),
    { re_2: 400 },
  ],
  [
    'no dashboard refund that stood in for a stuck one',
    (s) => s.stuckRefund(400).dashboardRefund(400, 'failed').callLands('succeeded'),
    { re_1: 0 },
  ],
  [
    'a dashboard refund that was declared to be other money',
    (s) => s.stuckRefund(400).dashboardRefund(400).retryInAddition().refundEnds('failed'),
    { re_1: 400 },
  ],
  [
    'only the failed part of a resolved refund',
    (s) =>
      s
        .stuckRefund(1_000)
        .holdRefund()
        .dashboardRefund(600)
        .dashboardRefund(400)
        .refundEnds('failed'),
    { 'own-1': 400 },
  ],
  ['nothing during a dispute', (s) => failed(s, 900).dispute('needs_response'), { 'own-1': 0 }],
  [
    'it again after a win',
    (s) => failed(s, 900).dispute('needs_response').dispute('won'),
    { 'own-1': 900 },
  ],
];

describe('what failed refunds still owe, if all was stored before `accountSince`,', () => {
  for (const [title, happen, owed] of CASES)
    it(`is ${title}`, () => assert.deepEqual(owedIn(happen(new Story('confirmed'))), owed));

  it('is nothing if one read shows the failure and its replacement', () => {
    const story = new Story('confirmed').dashboardRefund(500);
    const before = story.record;
    story.refundEnds('failed').dashboardRefund(500);
    story.record = withView(before, { view: story.view, followsCompensation: false }, story.tick());

    assert.deepEqual(owedIn(story), { re_1: 0 });
  });

  it('is left to `amountKept` in a cancelled order', () => {
    const story = new Story('needs_attention').compensationSucceeds().refundEnds('failed');

    assert.deepEqual([owedIn(story), story.money.amountKept], [{ re_1: 0 }, 3_000]);
  });

  it('names its replacement in a cancelled order too', () => {
    const story = new Story('needs_attention').compensationSucceeds().refundEnds('failed');
    failed(story.ownRefund(3_000).refundEnds('failed'), 500).migrate();

    const replaced = story.account.failedRefunds;

    assert.deepEqual(
      replaced.map(({ replacedBy }) => replacedBy.map(({ id }) => id)),
      [['own-1'], ['own-2'], []],
    );
  });
});
