import assert from 'node:assert/strict';
import type { Debt } from '../../src/domain/account/debts/debt.ts';
import {
  instructionOf,
  resolverInstructionOf,
  warningOf,
} from '../../src/domain/money-words/debt-words.ts';
import { Story } from './money-story.ts';

const confirmed = (): Story => new Story('confirmed');
const cancelling = (): Story => new Story('needs_attention');
const failed = (amount: number): Story => confirmed().ownRefund(amount).refundEnds('failed');

/** A debt's `next` on one line, such as `pay 1000 dashboard`. */
function brief({ next }: Debt): string {
  const fields: Record<string, unknown> = { ...next };
  const { because, amount, way, about, doubt, checkFirst } = fields;
  const later = (checkFirst as string[] | undefined)?.map((id) => `after ${id}`);
  return [next.do, because, amount, way, about, doubt && `doubt ${doubt as string}`, later]
    .flat()
    .filter(Boolean)
    .join(' ');
}

/** The charge is 3,000. */
const CASES: readonly (readonly [string, () => Story, Record<string, string>])[] = [
  ['a refund that its call has paid', () => confirmed().ownRefund(1_000), {}],
  ['a call in flight', () => confirmed().refundInFlight(1_000), { 'own-1': 'wait call' }],
  ['a stuck refund', () => confirmed().stuckRefund(1_000), { 'own-1': 'retry' }],
  [
    'a stuck refund and a later one',
    () => confirmed().stuckRefund(1_000).ownRefund(1_000),
    { 'own-1': 'retry after own-2' },
  ],
  [
    'a held refund and a later one',
    () => confirmed().stuckRefund(1_000).holdRefund().ownRefund(400),
    { 'own-1': 'pay 1000 dashboard after own-2' },
  ],
  [
    'two stuck refunds and a dashboard refund',
    () => confirmed().stuckRefund(1_000).stuckRefund(500).dashboardRefund(700),
    { 'own-1': 'decide re_1', 'own-2': 'decide re_1' },
  ],
  [
    'a dashboard refund that another resolve has used up',
    () => confirmed().stuckRefund(1_000).stuckRefund(500).dashboardRefund(700).payRest(1),
    { 'own-1': 'taken-on 300 outside', 'own-2': 'retry' },
  ],
  [
    'a stuck refund that no longer fits',
    () => confirmed().stuckRefund(1_000).dashboardRefund(2_500).retryInAddition(),
    { 'own-1': 'decide' },
  ],
  [
    'two retries that do not both fit',
    () =>
      confirmed()
        .stuckRefund(1_000)
        .stuckRefund(1_000)
        .dashboardRefund(1_500)
        .retryInAddition(1)
        .retryInAddition(2),
    { 'own-1': 'retry', 'own-2': 'decide' },
  ],
  [
    'a hold and a retry that do not both fit',
    () =>
      confirmed()
        .stuckRefund(1_000)
        .stuckRefund(1_000)
        .dashboardRefund(1_500)
        .retryInAddition(1)
        .retryInAddition(2)
        .holdRefund(2),
    { 'own-1': 'decide after own-2', 'own-2': 'pay 1000 dashboard' },
  ],
  [
    'a hold beside money that was paid outside',
    () =>
      confirmed()
        .stuckRefund(2_000)
        .payRest()
        .stuckRefund(1_000)
        .dashboardRefund(600)
        .retryInAddition()
        .holdRefund(),
    { 'own-1': 'taken-on 2000 outside after own-2 after re_1', 'own-2': 'pay 400 dashboard' },
  ],
  [
    'two holds, of which a dashboard refund would pay the older',
    () => confirmed().stuckRefund(500).stuckRefund(1_000).holdRefund(2).holdRefund(1),
    { 'own-1': 'wait hold', 'own-2': 'pay 1000 dashboard' },
  ],
  [
    'a promise that two dashboard refunds may have paid',
    () => confirmed().stuckRefund(1_000).resolveRefund().dashboardRefund(600).dashboardRefund(400),
    { 'own-1': 'taken-on 1000 dashboard after re_1 after re_2' },
  ],
  [
    'a hold that a pending refund pays',
    () => confirmed().stuckRefund(1_000).holdRefund().dashboardRefund(1_000, 'pending'),
    { 'own-1': 'wait pending' },
  ],
  [
    'a hold whose own call is pending',
    () => confirmed().stuckRefund(1_000).callLands('pending').holdRefund(),
    { 'own-1': 'wait pending' },
  ],
  [
    'a hold whose pending refund fails during a dispute',
    () =>
      confirmed()
        .stuckRefund(1_000)
        .holdRefund()
        .dashboardRefund(1_000, 'pending')
        .dispute('needs_response')
        .refundEnds('failed'),
    { 'own-1': 'nothing disputed', re_1: 'nothing disputed' },
  ],
  [
    'a hold that a dispute has paid in part',
    () => confirmed().stuckRefund(1_000).dispute('lost', 300).holdRefund(),
    { 'own-1': 'pay 700 outside' },
  ],
  [
    'a result that is lost',
    () => confirmed().stuckRefund(1_000).loseResult(),
    { 'own-1': 'pay 1000 dashboard doubt call' },
  ],
  [
    'a promise during a dispute of a part',
    () => confirmed().stuckRefund(1_000).dispute('lost', 300).resolveRefund(),
    { 'own-1': 'taken-on 700 outside' },
  ],
  [
    'a promise, and a dispute of everything',
    () => confirmed().stuckRefund(1_000).resolveRefund().dispute('lost'),
    { 'own-1': 'nothing disputed' },
  ],
  ['a failed refund', () => failed(1_000), { 'own-1': 'pay 1000 refund' }],
  [
    'a failed refund of which a dispute has returned a part',
    () => failed(1_000).dispute('lost', 300),
    { 'own-1': 'pay 700 outside' },
  ],
  [
    'a failed refund and a later one',
    () => failed(1_000).ownRefund(1_500),
    { 'own-1': 'decide own-2' },
  ],
  [
    'a failed refund and a later dashboard refund',
    () => failed(1_000).dashboardRefund(1_000),
    { 'own-1': 'decide re_2' },
  ],
  [
    'a later refund that is other money',
    () =>
      failed(1_000)
        .ownRefund(1_500)
        .act({ action: 'decide', refundId: 'own-1', inAdditionTo: ['own-2'] }),
    { 'own-1': 'pay 1000 refund' },
  ],
  [
    'a dashboard refund that a decision has given away',
    () =>
      failed(1_000)
        .stuckRefund(1_000, 'nothing')
        .dashboardRefund(1_000)
        .act({ action: 'decide', refundId: 'own-1', paidBy: [{ id: 're_2', amount: 1_000 }] })
        .holdRefund(),
    { 'own-1': 'nothing replaced', 'own-2': 'pay 1000 dashboard' },
  ],
  ['a replacement', () => failed(1_000).ownRefund(1_000, 'own-1'), { 'own-1': 'nothing replaced' }],
  [
    'a replacement of a part, which fails too',
    () => failed(1_000).ownRefund(600, 'own-1').refundEnds('failed'),
    { 'own-1': 'pay 400 refund', 'own-2': 'pay 600 refund' },
  ],
  [
    'a replacement that is withdrawn',
    () => failed(1_000).stuckRefund(1_000, 'own-1').withdrawCall(),
    { 'own-1': 'pay 1000 refund', 'own-2': 'nothing withdrawn' },
  ],
  [
    'a replacement that is withdrawn, and paid all the same',
    () => failed(1_000).stuckRefund(1_000, 'own-1').withdrawCall().callLands('succeeded'),
    { 'own-1': 'nothing replaced', 'own-2': 'nothing withdrawn' },
  ],
  [
    'a failure whose repeat has failed too, and is withdrawn',
    () =>
      failed(1_000)
        .ownRefund(1_000)
        .refundEnds('failed')
        .act({ action: 'withdraw', refundId: 'own-2' }),
    { 'own-1': 'pay 1000 refund', 'own-2': 'nothing withdrawn' },
  ],
  [
    'two stuck refunds and a dispute of one’s amount',
    () => confirmed().stuckRefund(1_000).stuckRefund(1_000).dispute('lost', 1_000),
    { 'own-1': 'decide dp_1', 'own-2': 'decide dp_1' },
  ],
  [
    'the rest of the charge, after a call has overtaken a payment outside',
    () => confirmed().stuckRefund(1_000).payRest().callLands('succeeded').stuckRefund(2_000),
    { 'own-1': 'nothing paid', 'own-2': 'retry' },
  ],
  [
    'a failure that is repeated under a new key, and fails again',
    () => failed(1_000).ownRefund(1_000).refundEnds('failed'),
    { 'own-1': 'decide own-2', 'own-2': 'pay 1000 refund' },
  ],
  [
    'a failed refund that is withdrawn',
    () => failed(1_000).act({ action: 'withdraw', refundId: 'own-1' }),
    { 'own-1': 'nothing withdrawn' },
  ],
  [
    'a failure before the migration, and one refund on each side of it',
    () => failed(1_000).ownRefund(600).migrate().ownRefund(400),
    { 'own-1': 'decide own-3' },
  ],
  [
    'a failed dashboard refund of which a hold had taken a part',
    () => confirmed().stuckRefund(400).holdRefund().dashboardRefund(700).refundEnds('failed'),
    { 'own-1': 'pay 400 refund', re_1: 'pay 300 refund' },
  ],
  [
    'a failed dashboard refund beside a withdrawn call',
    () => confirmed().stuckRefund(400).dashboardRefund(400).withdrawCall().refundEnds('failed'),
    { 'own-1': 'nothing withdrawn', re_1: 'pay 400 refund' },
  ],
  [
    'a payment outside whose own call has paid, and then failed',
    () => confirmed().stuckRefund(1_000).payRest().callLands('succeeded').refundEnds('failed'),
    { 'own-1': 'decide' },
  ],
  ['a compensation that has succeeded', () => cancelling().compensationSucceeds(), {}],
  ['a stuck compensation', cancelling, { payment: 'retry' }],
  [
    'a compensation whose refund has failed',
    () => cancelling().callLands('failed'),
    { payment: 'decide re_1' },
  ],
  [
    'a held compensation',
    () => cancelling().holdCompensation().dashboardRefund(1_000),
    { payment: 'pay 2000 dashboard' },
  ],
  [
    'a compensation that is disputed in part',
    () => cancelling().dispute('lost', 500),
    { payment: 'pay 2500 outside' },
  ],
  [
    'a compensation that is paid outside',
    () => cancelling().resolveCompensation('paid outside'),
    { payment: 'taken-on 3000 outside' },
  ],
  [
    'a compensation that is promised, and refunded in part',
    () => cancelling().resolveCompensation().dashboardRefund(1_000),
    { payment: 'taken-on 2000 dashboard' },
  ],
  [
    'money that is kept',
    () => cancelling().compensationSucceeds().refundEnds('failed'),
    { payment: 'pay 3000 refund' },
  ],
  [
    'money that is kept after a new refund has failed too',
    () =>
      cancelling()
        .compensationSucceeds()
        .refundEnds('failed')
        .ownRefund(3_000)
        .refundEnds('failed'),
    { payment: 'pay 3000 outside' },
  ],
];

describe('what to do next', () => {
  for (const [title, story, expected] of CASES) {
    it(`about ${title}`, () => {
      const { debts } = story().account;

      const briefs = debts.map((debt) => [debt.refundId ?? 'payment', brief(debt)]);

      assert.deepEqual(Object.fromEntries(briefs), expected);
    });
  }

  it('offers no retry that does not fit, and says what one in addition makes in all', () => {
    const [fits, exceeds] = [900, 2_500].map((amount) =>
      confirmed().stuckRefund(1_000).dashboardRefund(amount).debt('own-1'),
    );

    assert.deepEqual(
      [fits?.actions, fits?.amountDue, fits?.stop],
      [
        ['retry', 'resolve', 'pay-outside', 'withdraw'],
        100,
        { refunds: ['re_1'], amountSoFar: 900, amountInAll: 1_900, amountDue: 1_000 },
      ],
    );
    assert.deepEqual(
      [exceeds?.actions, exceeds?.stop?.amountDue],
      [['resolve', 'pay-outside', 'withdraw'], 500],
    );
  });

  it('keeps a hold until the pending refund that pays it has succeeded', () => {
    const story = confirmed().stuckRefund(1_000).holdRefund().dashboardRefund(1_000, 'pending');
    assert.equal(story.own[0]?.state, 'stuck');

    assert.equal(story.refundEnds('succeeded').own[0]?.state, 'resolved');
  });

  it('counts a hold and the refunds that pay it once', () => {
    const story = confirmed().stuckRefund(1_000).holdRefund().dashboardRefund(400);

    const { amountRefunded, amountPending } = story.dashboardRefund(600, 'pending').money;

    assert.deepEqual([amountRefunded, amountPending], [400, 600]);
  });

  it('offers no replacement while a later refund may have paid a failed one', () => {
    const story = confirmed().ownRefund(2_000).refundEnds('failed').ownRefund(2_000);

    const { actions, left, lacking } = story.debt('own-1');

    assert.deepEqual([actions, left, lacking], [['decide', 'withdraw'], 1_000, 2_000]);
  });

  it('counts a dashboard refund as in flight if one read shows it with the call’s own time', () => {
    const story = confirmed().refundInFlight(1_000);
    story.isUnread = true;
    const [sent, other] = story.callSucceeds().dashboardRefund(1_000).view.providerRefunds;
    const providerRefunds = [sent!, { ...other!, createdAt: sent!.createdAt }];
    story.views.push({ ...story.view, providerRefunds });

    const { overpaid } = story.read().account;

    assert.deepEqual(
      overpaid.map(({ cause, amount }) => [cause, amount]),
      [['refund-in-flight', 1_000]],
    );
  });

  it('tells only the operator of a resolve to pay, and names them in no warning', () => {
    const debt = confirmed().stuckRefund(1_000).dashboardRefund(700).payRest().debt('own-1');

    assert.match(
      resolverInstructionOf(debt, 'USD'),
      /^You took on \$3\.00 on .*\. Pay \$3\.00 now, outside the provider/,
    );
    assert.match(
      instructionOf(debt, 'USD'),
      /^ada took on \$3\.00 on \d+ \w+ 202\d at \d\d:\d\d .* Nobody else pays\.$/,
    );
    assert.match(String(warningOf(debt, 'USD')), /^An operator has taken on \$3\.00/);
  });
});

const OVERPAID: readonly (readonly [string, () => Story, string[]])[] = [
  [
    'a call that pays after a payment outside',
    () => confirmed().stuckRefund(1_000).payRest().callLands('succeeded'),
    ['late-call 1000'],
  ],
  [
    'a call that pays after the dashboard has paid its hold',
    () => confirmed().stuckRefund(1_000).holdRefund().dashboardRefund(1_000).callLands('pending'),
    ['late-call 1000'],
  ],
  [
    'a call that pays after its withdrawal',
    () => confirmed().stuckRefund(1_000).withdrawCall().callLands('succeeded'),
    ['late-call 1000'],
  ],
  [
    'a compensation that pays after a payment outside',
    () => cancelling().resolveCompensation('paid outside').callLands('succeeded'),
    ['late-call 3000'],
  ],
  [
    'a dashboard refund during a call',
    () => confirmed().refundInFlight(1_000).dashboardRefund(700).callSucceeds(),
    ['refund-in-flight 700'],
  ],
  [
    'more than the charge, with a payment outside',
    () =>
      confirmed()
        .stuckRefund(3_000)
        .holdRefund()
        .dashboardRefund(1_500)
        .payRest()
        .dashboardRefund(1_500),
    ['more-than-charge 1500'],
  ],
  [
    'a dispute of a compensation that was paid outside',
    () => cancelling().resolveCompensation('paid outside').dispute('needs_response'),
    ['more-than-charge 3000'],
  ],
  [
    'a dashboard refund after the call',
    () => confirmed().ownRefund(1_000).dashboardRefund(1_000),
    [],
  ],
  [
    'a dashboard refund that the retry has named',
    () => confirmed().stuckRefund(1_000).dashboardRefund(700).retryInAddition().callSucceeds(),
    [],
  ],
  [
    'a dashboard refund that another resolve has used, although that has failed since',
    () =>
      confirmed()
        .stuckRefund(1_000)
        .stuckRefund(500)
        .holdRefund(1)
        .dashboardRefund(400)
        .dashboardRefund(600)
        .callSucceeds(2)
        .refundEnds('failed', 2),
    [],
  ],
  [
    'facts from before the migration',
    () => confirmed().stuckRefund(1_000).payRest().callLands('succeeded').migrate().read(),
    [],
  ],
];

describe('the signs of an overpayment', () => {
  const signsOf = ({ account }: Story): string[] =>
    account.overpaid.map(({ cause, amount }) => `${cause} ${amount}`);

  for (const [title, story, expected] of OVERPAID)
    it(`are [${expected.join()}] for ${title}`, () => assert.deepEqual(signsOf(story()), expected));

  it('end with an acknowledgement, until more money goes back', () => {
    const story = confirmed().stuckRefund(2_000).payRest().dashboardRefund(1_500);

    story.act({ action: 'acknowledge', causes: story.account.overpaid });

    assert.deepEqual(signsOf(story), []);
    assert.deepEqual(signsOf(story.dashboardRefund(100)), ['more-than-charge 600']);
  });
});
