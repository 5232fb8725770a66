import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { accountOf } from '../../src/domain/account/account.ts';
import { allocate } from '../../src/domain/account/allocation/allocate.ts';
import { dueOfResolve } from '../../src/domain/account/allocation/held-resolves.ts';
import { Story } from './money-story.ts';

/** The status of each own refund, with what is due of a held one, and then the other refunds and `amountRefunded`. */
function summaryOf(story: Story): string {
  const { others } = story.allocation;
  const { amountRefunded } = story.money;
  const own = story.own.map(({ id, status }) => {
    const due = story.dues.get(id);
    return due ? `due ${due.amount}` : status;
  });
  const listed = others.filter(({ status, partOf }) => status !== 'failed' || !partOf);
  return [
    ...own,
    ...listed.map(({ id, amount, status }) => `${id} ${amount} ${status}`),
    amountRefunded,
  ].join(', ');
}

const held = (...amounts: number[]): Story =>
  amounts.reduce((story, amount) => story.stuckRefund(amount).holdRefund(), new Story('confirmed'));

/** Two stuck refunds, of which the first has a resolve on its operator's word. */
const besideStored = (): Story =>
  new Story('confirmed').stuckRefund(1_000).stuckRefund(1_000).resolveRefund('plain', 1);

describe('a held resolve of a refund of an order of 3000', () => {
  const CASES: readonly (readonly [string, () => Story, string])[] = [
    ['counts nothing while nobody has paid', () => held(1_000), 'due 1000, 0'],
    ['takes its call’s own refund', () => held(1_000).callLands('succeeded'), 'succeeded, 1000'],
    [
      'ignores a failed refund',
      () => held(1_000).dashboardRefund(1_000, 'failed'),
      'due 1000, re_1 1000 failed, 0',
    ],
    [
      'asks for the rest of a part',
      () => held(1_000).dashboardRefund(400),
      'due 600, re_1 400 succeeded, 400',
    ],
    [
      'takes the sum of two',
      () => held(1_000).dashboardRefund(400).dashboardRefund(600),
      'succeeded, 1000',
    ],
    [
      'leaves what it does not need',
      () => held(1_000).dashboardRefund(1_200),
      'succeeded, re_1 200 succeeded, 1200',
    ],
    [
      'shares one refund with another',
      () => held(1_000, 500).dashboardRefund(1_500),
      'succeeded, succeeded, 1500',
    ],
    [
      'comes before a later one',
      () => held(1_000, 500).dashboardRefund(500),
      'due 500, due 500, re_1 500 succeeded, 500',
    ],
    [
      'leaves the rest to a later one',
      () => held(1_000, 500).dashboardRefund(1_200),
      'succeeded, due 300, re_1 200 succeeded, 1200',
    ],
    [
      'ignores a refund from before its request',
      () => new Story('confirmed').dashboardRefund(1_000).stuckRefund(1_000).holdRefund(),
      'due 1000, re_1 1000 succeeded, 1000',
    ],
    [
      'ignores a refund that a retry has named',
      () =>
        new Story('confirmed')
          .stuckRefund(1_000)
          .dashboardRefund(1_000)
          .retryInAddition()
          .holdRefund(),
      'due 1000, re_1 1000 succeeded, 1000',
    ],
    [
      'takes an earlier refund if the provider holds nothing',
      () => new Story('confirmed').dashboardRefund(3_000).stuckRefund(1_000).holdRefund(),
      'succeeded, re_1 2000 succeeded, 3000',
    ],
    [
      'leaves a stored resolve the refund that was made before the hold',
      () => besideStored().dashboardRefund(1_000).holdRefund(),
      'succeeded, due 1000, 1000',
    ],
    [
      'leaves it those of other amounts too, which keep its count',
      () => besideStored().dashboardRefund(400).dashboardRefund(700).holdRefund(),
      'succeeded, due 900, re_1 400 succeeded, re_2 700 succeeded, 2100',
    ],
    [
      'takes the refund that follows its hold, although a stored resolve has that amount',
      () => besideStored().holdRefund().dashboardRefund(1_000),
      'succeeded, succeeded, 2000',
    ],
    [
      'takes a refund that replaces its call’s failed one',
      () =>
        new Story('confirmed')
          .stuckRefund(1_000)
          .callLands('succeeded')
          .refundEnds('failed')
          .holdRefund()
          .dashboardRefund(1_000),
      'succeeded, 1000',
    ],
    [
      'stays while its refund is pending',
      () => held(1_000).dashboardRefund(1_000, 'pending'),
      'due 0, re_1 1000 pending, 0',
    ],
    [
      'ends once that refund succeeds',
      () => held(1_000).dashboardRefund(1_000, 'pending').refundEnds('succeeded'),
      'succeeded, 1000',
    ],
    [
      'is owed again, as is the other, if their refund fails',
      () => held(1_000, 500).dashboardRefund(1_500).refundEnds('failed'),
      'failed, failed, 0',
    ],
    [
      'keeps the part that was paid if another fails',
      () => held(1_000).dashboardRefund(400).dashboardRefund(600).refundEnds('failed'),
      'failed, re_1 400 succeeded, 400',
    ],
    [
      'counts both if its call lands late',
      () => held(1_000).dashboardRefund(1_000).callLands('succeeded'),
      'succeeded, re_1 1000 succeeded, 2000',
    ],
    [
      'stays paid if its call shows only as failed',
      () => held(1_000).dashboardRefund(1_000).callLands('failed'),
      'succeeded, 1000',
    ],
    [
      'is paid outside only for the rest',
      () => held(1_000).dashboardRefund(400).payRest(),
      'succeeded, 1000',
    ],
    ['takes a dispute', () => held(1_000).dispute('needs_response'), 'succeeded, 0'],
    ['takes no inquiry', () => held(1_000).dispute('warning_needs_response'), 'due 1000, 0'],
    [
      'shares a dispute with another',
      () => held(1_000, 500).dispute('lost', 1_200),
      'succeeded, due 300, 0',
    ],
    [
      'is owed again after a win',
      () => held(1_000).dispute('needs_response').dispute('won'),
      'failed, 0',
    ],
    [
      'keeps what was paid outside during a dispute after a win',
      () => held(1_000).dispute('needs_response', 300).payRest().dispute('won'),
      'failed, outside 700 succeeded, 700',
    ],
  ];

  for (const [behaviour, story, expected] of CASES)
    it(behaviour, () => assert.equal(summaryOf(story()), expected));
});

describe('a held refund of a cancelled order of 3000 that has kept its money', () => {
  const holding = (amount: number): Story =>
    new Story('needs_attention')
      .compensationSucceeds()
      .refundEnds('failed')
      .stuckRefund(amount)
      .holdRefund();
  const amountsOf = ({ money }: Story) => [money.amountPending, money.amountKept];

  it('counts the dashboard refund that pays a part of it once', () => {
    const story = holding(1_000).dashboardRefund(400);

    assert.deepEqual(amountsOf(story), [600, 2_000]);
    assert.deepEqual(story.debt().next, {
      do: 'pay',
      amount: 2_000,
      way: 'refund',
      checkFirst: [],
    });
  });

  it('counts it once while the workflow has yet to take the resolve', () => {
    const story = holding(1_000).dashboardRefund(400).payRest();
    story.own = story.own.map((one) => ({ ...one, status: 'pending', state: 'stuck' }));

    assert.deepEqual(amountsOf(story), [600, 2_000]);
  });

  it('frees nothing by taking a dashboard refund that an earlier resolve has promised', () => {
    const story = holding(2_000).settleKept().dashboardRefund(1_000);

    assert.deepEqual(amountsOf(story), [2_000, 0]);
  });
});

describe('a held resolve of the compensation of an order of 3000', () => {
  const dueOf = ({ allocation }: Story) => dueOfResolve(allocation, undefined);

  it('asks for what the provider holds, until that is nothing', () => {
    const story = new Story('needs_attention');
    assert.deepEqual(dueOf(story), { amount: 3_000, isPaid: false });
    assert.deepEqual(dueOf(story.dashboardRefund(1_000, 'pending')), {
      amount: 2_000,
      isPaid: false,
    });
    assert.deepEqual(dueOf(story.dispute('lost', 2_000)), { amount: 0, isPaid: true });
  });

  it('asks for the whole amount while a payment of unknown outcome cannot be read', () => {
    const order = { ...new Story('needs_attention').order, steps: [] };
    const allocation = allocate({ order, refunds: [], record: null });

    assert.deepEqual(
      [true, false].map((isStale) => dueOfResolve(allocation, undefined, { isStale })?.amount),
      [3_000, 0],
    );
  });
});

describe('the account of an order with many holds and dashboard refunds', () => {
  function timesParsed(count: number): number {
    const story = held(...Array.from({ length: count }, () => 100));
    for (let made = 0; made < count; made += 1) story.dashboardRefund(1);
    const { facts } = story;
    const parse = mock.method(Date, 'parse');
    try {
      assert.equal(accountOf(facts, ({ id }) => id).debts.length, count);
      return parse.mock.callCount();
    } finally {
      parse.mock.restore();
    }
  }

  it('parses no time again in order to sort the refunds of a hold', () => {
    const parsed = timesParsed(30);

    assert.ok(parsed < 3 * 30 * 30, `it took ${parsed} parses`);
  });
});
