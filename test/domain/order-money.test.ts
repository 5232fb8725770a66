import assert from 'node:assert/strict';
import { allocate } from '../../src/domain/account/allocation/allocate.ts';
import type { Allocation } from '../../src/domain/account/allocation/allocate.ts';
import { moneyOf } from '../../src/domain/account/allocation/order-money.ts';
import { withView } from '../../src/domain/account/facts/payment-record.ts';
import { Story } from './money-story.ts';

/**
 * The amounts that are not 0. `left` is what can still be refunded. `resolved` is the operator's part of a resolved
 * compensation, which the order shows only as that step's state.
 */
type Amounts = Partial<
  Record<'refunded' | 'pending' | 'settled' | 'resolved' | 'kept' | 'left', number>
>;

function amountsOf(allocation: Allocation): Amounts {
  const money = moneyOf(allocation);
  const { amountRefunded: refunded, amountPending: pending, amountSettled: settled } = money;
  const resolved = allocation.covers.compensation?.byOperator ?? 0;
  const all = {
    refunded,
    pending,
    settled,
    resolved,
    kept: money.amountKept,
    left: money.remainder,
  };
  return Object.fromEntries(Object.entries(all).filter(([, amount]) => amount !== 0));
}

/** Each row is a title, and then each event with the amounts that follow it. */
type Row = readonly [string, ...(readonly [(story: Story) => unknown, Amounts])[]];

function table(begin: () => Story, rows: readonly Row[]): void {
  for (const [title, ...events] of rows) {
    it(title, () => {
      const story = begin();
      for (const [happen, amounts] of events) {
        happen(story);
        assert.deepEqual(amountsOf(story.allocation), amounts, `after ${happen.toString()}`);
      }
    });
  }
}

const confirmed = () => new Story('confirmed');
const stuckRefund = () => confirmed().stuckRefund(1_000);
const stuckCompensation = () => new Story('needs_attention');

const UNTOUCHED = { left: 3_000 };
const PAID = { refunded: 1_000, left: 2_000 };
const PENDING = { pending: 1_000, left: 2_000 };
const kept = (amount: number) => ({ kept: amount, left: amount });

describe('the money of an order of 3000', () => {
  // The five groups are the rows of INTERNALS.md#the-money-of-a-resolve.
  describe('after a resolve with paidOutside counts as returned, besides any refund in the dashboard:', () => {
    table(stuckRefund, [
      [
        'a stuck refund',
        [(s) => s.resolveRefund('paid outside'), PAID],
        [(s) => s.dashboardRefund(1_000), { refunded: 2_000, left: 1_000 }],
        [(s) => s.refundEnds('failed'), PAID],
      ],
      [
        'but never more than the charge',
        [(s) => s.resolveRefund('paid outside').dashboardRefund(3_000), { refunded: 3_000 }],
      ],
      [
        'whatever a later dispute does',
        [(s) => s.resolveRefund('paid outside').dispute('needs_response').dispute('won'), PAID],
      ],
    ]);
    table(stuckCompensation, [
      [
        'a stuck compensation',
        [(s) => s.resolveCompensation('paid outside'), { resolved: 3_000 }],
        [(s) => s.dashboardRefund(3_000), { resolved: 3_000, refunded: 3_000 }],
        [(s) => s.refundEnds('failed'), { resolved: 3_000 }],
      ],
      [
        'what a lost dispute has left',
        [(s) => s.dispute('lost', 1_000).resolveCompensation('paid outside'), { resolved: 2_000 }],
      ],
      [
        'kept money',
        [(s) => s.compensationSucceeds().refundEnds('failed'), kept(3_000)],
        [(s) => s.settleKept('paid outside'), { settled: 3_000 }],
        [(s) => s.dashboardRefund(3_000), { settled: 3_000, refunded: 3_000 }],
        [(s) => s.refundEnds('failed'), { settled: 3_000 }],
      ],
    ]);
  });

  describe('after a resolve with paidOutside counts the stuck call’s own refund once:', () => {
    table(stuckRefund, [
      [
        'a refund that lands late, and then fails',
        [(s) => s.resolveRefund('paid outside').callLands('pending'), PENDING],
        [(s) => s.refundEnds('succeeded'), PAID],
        [(s) => s.refundEnds('failed'), UNTOUCHED],
        [(s) => s.settleRefund(), PAID],
      ],
      [
        'but not one that had failed by the resolve',
        [(s) => s.callLands('failed').resolveRefund('paid outside'), PAID],
      ],
      [
        'but not for a refund that was resolved before level 5',
        [
          (s) => s.resolveRefund('paid outside in 0.3.0').callLands('succeeded'),
          { refunded: 2_000, left: 1_000 },
        ],
        [(s) => s.refundEnds('failed'), PAID],
      ],
    ]);
    table(stuckCompensation, [
      [
        'a compensation that lands late, and then fails',
        [(s) => s.resolveCompensation('paid outside').callLands('pending'), { pending: 3_000 }],
        [(s) => s.refundEnds('succeeded'), { refunded: 3_000 }],
        [(s) => s.refundEnds('failed'), kept(3_000)],
      ],
      [
        'but not a compensation that had failed by the resolve',
        [(s) => s.callLands('failed').resolveCompensation('paid outside'), { resolved: 3_000 }],
      ],
      [
        'but not for a compensation that was resolved before level 5',
        [
          (s) => s.resolveCompensation('paid outside in 0.3.0').callLands('failed'),
          { resolved: 3_000 },
        ],
      ],
    ]);
  });

  describe('after a resolve of pending or disputed money follows the provider:', () => {
    table(stuckRefund, [
      [
        'a pending refund that succeeds',
        [(s) => s.callLands('pending').resolveRefund(), PENDING],
        [(s) => s.refundEnds('succeeded'), PAID],
      ],
      [
        'a pending refund that fails',
        [(s) => s.callLands('pending').resolveRefund().refundEnds('failed'), UNTOUCHED],
      ],
      [
        'a refund of the stuck call that comes to light later',
        [(s) => s.resolveRefund().callLands('pending'), PENDING],
        [(s) => s.refundEnds('failed'), UNTOUCHED],
      ],
      [
        'a dispute that the shop loses',
        [(s) => s.dispute('needs_response').resolveRefund(), { left: 2_000 }],
        [(s) => s.dispute('lost'), { left: 2_000 }],
      ],
      [
        'a dispute that the shop wins',
        [(s) => s.dispute('needs_response').resolveRefund().dispute('won'), UNTOUCHED],
      ],
      [
        'a refund of the stuck call that comes to light after a dispute',
        [(s) => s.dispute('under_review').resolveRefund().callLands('succeeded'), PAID],
        [(s) => s.dispute('won'), PAID],
      ],
      [
        'a dispute, and not a dashboard refund that comes after it',
        [
          (s) => s.dispute('under_review').resolveRefund().dashboardRefund(1_000),
          { refunded: 1_000, left: 1_000 },
        ],
      ],
    ]);
    table(stuckCompensation, [
      [
        'a pending compensation',
        [(s) => s.callLands('pending').resolveCompensation(), { pending: 3_000 }],
        [(s) => s.refundEnds('failed'), kept(3_000)],
      ],
      [
        'a refund of the stuck compensation that comes to light later',
        [(s) => s.resolveCompensation().callLands('succeeded'), { refunded: 3_000 }],
        [(s) => s.refundEnds('failed'), kept(3_000)],
      ],
      [
        'the disputed part of a compensation',
        [(s) => s.dispute('needs_response', 2_000).resolveCompensation(), { resolved: 1_000 }],
        [(s) => s.dispute('won'), { resolved: 1_000, ...kept(2_000) }],
      ],
      [
        'the pending part of a compensation',
        [
          (s) => s.dashboardRefund(500, 'pending').resolveCompensation(),
          { pending: 500, resolved: 2_500 },
        ],
        [(s) => s.refundEnds('failed'), { resolved: 2_500, ...kept(500) }],
      ],
    ]);
  });

  it('does not free a disputed refund because of a view that a restore has made older than its resolve', () => {
    const story = stuckRefund();
    const [untouched, inquiry] = [story.record!, story.dispute('warning_needs_response').record];
    const { order, own } = story.dispute('needs_response').resolveRefund();
    const withoutDispute = { ...untouched, view: { ...story.view, dispute: null } };

    for (const record of [null, untouched, inquiry, withoutDispute]) {
      const allocation = allocate({ order, refunds: own, record });
      assert.deepEqual(amountsOf(allocation), { left: 2_000 });
      assert.equal(allocation.covers.refunds.get('own-1')?.dispute, 'stands');
    }
  });

  describe('after a resolve that is linked with a dashboard refund of its amount is one refund:', () => {
    table(stuckRefund, [
      [
        'the example in INTERNALS.md',
        [(s) => s.resolveRefund(), PAID],
        [(s) => s.dashboardRefund(1_000), PAID],
        [(s) => s.refundEnds('failed'), UNTOUCHED],
        [(s) => s.settleRefund(), PAID],
      ],
      [
        'a dashboard refund from before the resolve',
        [(s) => s.dashboardRefund(1_000, 'pending').resolveRefund(), PENDING],
        [(s) => s.refundEnds('failed'), UNTOUCHED],
      ],
      [
        'only the first of two dashboard refunds',
        [
          (s) => s.resolveRefund().dashboardRefund(1_000).dashboardRefund(1_000),
          { refunded: 2_000, left: 1_000 },
        ],
      ],
      [
        'only the first of two resolves',
        [
          (s) =>
            s
              .stuckRefund(1_000)
              .dashboardRefund(1_000)
              .resolveRefund('plain', 2)
              .resolveRefund('plain', 1),
          { refunded: 2_000, left: 1_000 },
        ],
        [(s) => s.refundEnds('failed'), PAID],
      ],
    ]);
    table(stuckCompensation, [
      [
        'a stuck compensation, and then kept money',
        [(s) => s.resolveCompensation().dashboardRefund(3_000), { refunded: 3_000 }],
        [(s) => s.refundEnds('failed'), kept(3_000)],
        [(s) => s.settleKept(), { settled: 3_000 }],
        [(s) => s.dashboardRefund(3_000), { refunded: 3_000 }],
        [(s) => s.refundEnds('failed'), kept(3_000)],
      ],
    ]);

    it('and links the oldest one, also if the service lists the newest first', () => {
      const stories = [
        [
          stuckRefund()
            .resolveRefund()
            .dashboardRefund(1_000, 'failed')
            .dashboardRefund(1_000, 'pending'),
          PENDING,
        ],
        [
          stuckCompensation()
            .resolveCompensation()
            .dashboardRefund(3_000, 'failed')
            .settleKept()
            .dashboardRefund(3_000, 'failed'),
          kept(3_000),
        ],
      ] as const;

      for (const [{ facts, record, view }, amounts] of stories) {
        const newestFirst = { ...view, providerRefunds: view.providerRefunds.toReversed() };
        const allocation = allocate({ ...facts, record: { ...record!, view: newestFirst } });
        const { covers } = allocation;

        assert.deepEqual(amountsOf(allocation), amounts);
        assert.equal((covers.compensation ?? covers.refunds.get('own-1'))?.linked?.id, 're_1');
      }
    });

    it('and links it with the refund that was resolved first', () => {
      const story = stuckRefund().stuckRefund(1_000).dashboardRefund(1_000);

      const { covers } = story.resolveRefund('plain', 2).resolveRefund('plain', 1).allocation;

      assert.deepEqual(
        ['own-1', 'own-2'].map((id) => covers.refunds.get(id)?.linked?.id),
        [undefined, 're_1'],
      );
    });
  });

  describe('after any other resolve counts as returned:', () => {
    table(stuckRefund, [
      [
        'beside a dashboard refund of another amount',
        [(s) => s.resolveRefund().dashboardRefund(1_200), { refunded: 2_200, left: 800 }],
        [(s) => s.refundEnds('failed'), PAID],
      ],
      [
        'if the dashboard refund had failed before',
        [(s) => s.dashboardRefund(1_000, 'failed').resolveRefund(), PAID],
      ],
      ['during an inquiry', [(s) => s.dispute('warning_needs_response').resolveRefund(), PAID]],
      [
        'if a dispute comes later',
        [(s) => s.resolveRefund().dispute('needs_response').dispute('won'), PAID],
      ],
    ]);
    table(confirmed, [
      [
        'beside a dashboard refund from before the request',
        [
          (s) => s.dashboardRefund(1_000).stuckRefund(1_000).resolveRefund(),
          { refunded: 2_000, left: 1_000 },
        ],
      ],
    ]);
    table(stuckCompensation, [
      [
        'what the provider still held of a compensation',
        [
          (s) => s.dashboardRefund(1_500).resolveCompensation(),
          { refunded: 1_500, resolved: 1_500 },
        ],
      ],
      [
        'a compensation beside a later dashboard refund of a part',
        [
          (s) => s.resolveCompensation().dashboardRefund(1_000),
          { refunded: 1_000, resolved: 3_000 },
        ],
        [(s) => s.refundEnds('failed'), { resolved: 3_000 }],
      ],
    ]);
  });

  describe('after a resolve of 0.2.0, whose operator may have paid,', () => {
    table(stuckRefund, [
      [
        'counts a pending refund as returned, also after its failure',
        [(s) => s.callLands('pending').resolveRefund('of 0.2.0'), PAID],
        [(s) => s.refundEnds('failed'), PAID],
      ],
      [
        'counts a dashboard refund of its amount once',
        [(s) => s.resolveRefund('of 0.2.0').dashboardRefund(1_000), PAID],
      ],
    ]);
    table(stuckCompensation, [
      [
        'keeps nothing if a refund fails that was pending',
        [(s) => s.callLands('pending').resolveCompensation('of 0.2.0').refundEnds('failed'), {}],
      ],
      [
        'keeps a refund that had succeeded and then fails, until it is replaced',
        [
          (s) => s.dashboardRefund(1_000).resolveCompensation('of 0.2.0').refundEnds('failed'),
          { resolved: 2_000, ...kept(1_000) },
        ],
        [(s) => s.dashboardRefund(1_000), { resolved: 2_000, refunded: 1_000 }],
      ],
    ]);
  });

  describe('with a refund whose result is lost, so that an operator may have paid it,', () => {
    table(stuckRefund, [
      [
        'counts it as returned, and a dashboard refund of its amount as the same money',
        [(s) => s.loseResult(), PAID],
        [(s) => s.dashboardRefund(1_000), PAID],
        [(s) => s.refundEnds('failed'), PAID],
      ],
      [
        'ignores the terms of an earlier resolve, and counts the dashboard refund once',
        [(s) => s.resolveRefund('paid outside').loseResult(), PAID],
        [(s) => s.dashboardRefund(1_000), PAID],
      ],
    ]);
  });

  describe('without a resolve', () => {
    table(confirmed, [
      [
        'follows its own refund',
        [(s) => s.ownRefund(1_000), PAID],
        [(s) => s.refundEnds('failed'), UNTOUCHED],
      ],
      [
        'reserves a stuck refund, and counts it once it is paid',
        [(s) => s.stuckRefund(1_000), PENDING],
        [(s) => s.callLands('succeeded'), PAID],
      ],
      [
        'counts a dashboard refund beside a stuck refund of its amount',
        [
          (s) => s.stuckRefund(1_000).dashboardRefund(1_000),
          { refunded: 1_000, pending: 1_000, left: 1_000 },
        ],
      ],
      [
        'follows a dashboard refund',
        [(s) => s.dashboardRefund(1_000, 'pending'), PENDING],
        [(s) => s.refundEnds('succeeded'), PAID],
        [(s) => s.refundEnds('failed'), UNTOUCHED],
      ],
    ]);
    table(stuckCompensation, [
      ['keeps nothing while its compensation is open', [(s) => s.callLands('failed'), {}]],
      [
        'keeps what a failed compensation leaves, until it is refunded',
        [(s) => s.dashboardRefund(500).compensationSucceeds(), { refunded: 3_000 }],
        [(s) => s.refundEnds('failed'), { refunded: 500, ...kept(2_500) }],
        [(s) => s.stuckRefund(1_000), { refunded: 500, pending: 1_000, ...kept(1_500) }],
        [(s) => s.dashboardRefund(1_500, 'pending'), { refunded: 500, pending: 2_500 }],
      ],
      [
        'does not keep disputed money until the shop wins',
        [(s) => s.compensationSucceeds().refundEnds('failed').dispute('under_review'), {}],
        [(s) => s.dispute('won'), kept(3_000)],
      ],
    ]);

    it('goes by its steps if the payment was not read after the compensation', () => {
      const story = stuckCompensation();
      const before = story.record;

      const { facts } = story.compensationSucceeds();

      for (const record of [null, before]) {
        assert.deepEqual(amountsOf(allocate({ ...facts, record })), { refunded: 3_000 });
      }
    });

    it('ignores a read that arrives late', () => {
      const story = confirmed().dashboardRefund(1_000).refundEnds('failed');

      const late = { view: story.views.at(-2)!, followsCompensation: false };
      const record = withView(story.record, late, story.tick());

      assert.deepEqual(amountsOf(allocate({ ...story.facts, record })), UNTOUCHED);
    });
  });

  it('shows an unpaid resolve although a dashboard refund has paid another one', () => {
    const story = stuckRefund().stuckRefund(1_000);
    story.resolveRefund('plain', 1).resolveRefund('plain', 2);
    const unpaid = () => story.account.unpaidResolves.map(({ name }) => name);

    story.dashboardRefund(1_000);
    assert.deepEqual(unpaid(), ['the refund own-2']);
    story.dashboardRefund(1_000);
    assert.deepEqual(unpaid(), []);
  });
});
