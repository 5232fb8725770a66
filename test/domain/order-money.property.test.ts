import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import type { Allocation } from '../../src/domain/account/allocation/allocate.ts';
import type { Money } from '../../src/domain/account/allocation/order-money.ts';
import type { OwnRefund } from '../../src/domain/account/facts/order-facts.ts';
import { withView } from '../../src/domain/account/facts/payment-record.ts';
import type { PaymentRecord } from '../../src/domain/account/facts/payment-record.ts';
import { termsOf } from '../../src/domain/account/facts/resolve-terms.ts';
import { amountDisputed } from '../../src/domain/dispute.ts';
import { totalOf } from '../../src/domain/money.ts';
import { isLive } from '../../src/domain/refund.ts';
import { MONEY_RUNS, MONEY_TIMEOUT_MS } from './generated-stories.ts';
import { CHARGE, Story } from './money-story.ts';

/** Few amounts, so that refunds often look alike. */
const choices = fc.record({
  amount: fc.constantFrom(500, 1_000, 1_500, CHARGE),
  status: fc.constantFrom('pending', 'succeeded', 'failed'),
  way: fc.constantFrom('plain', 'plain', 'paid outside', 'paid outside in 0.3.0', 'of 0.2.0'),
  dispute: fc.constantFrom('warning_needs_response', 'needs_response', 'won', 'lost'),
  nth: fc.integer({ min: 1, max: 3 }),
});

type Choices = typeof choices extends fc.Arbitrary<infer Value> ? Value : never;
type Event = (story: Story, choices: Choices) => unknown;

const isStuck = ({ order }: Story): boolean => order.status === 'needs_attention';
const canRefund = (story: Story, amount: number): boolean =>
  amount <= Math.min(story.money.remainder, story.unrefunded);

/** Each does nothing if the product or the provider would refuse it. */
const EVENTS: Readonly<Record<string, Event>> = {
  ownRefund: (story, { amount }) => canRefund(story, amount) && story.ownRefund(amount),
  stuckRefund: (story, { amount }) => canRefund(story, amount) && story.stuckRefund(amount),
  dashboardRefund: (story, { amount, status }) =>
    amount <= story.unrefunded && story.dashboardRefund(amount, status),
  callLands: (story, { status }) => {
    const last = story.own.at(-1);
    const hasLanded = story.view.providerRefunds.some((one) =>
      last ? one.refundKey === last.key : one.isCompensation,
    );
    const fits = last ? last.amount <= story.unrefunded : story.order.status !== 'confirmed';
    return !hasLanded && fits && story.unrefunded > 0 && story.callLands(status);
  },
  refundEnds: (story, { status, nth }) => {
    const refund = story.view.providerRefunds[nth - 1];
    return refund && isLive(refund) && status !== 'pending' && story.refundEnds(status, nth);
  },
  dispute: (story, { dispute, amount }) =>
    !['won', 'lost'].includes(story.view.dispute?.status ?? '') &&
    story.dispute(dispute, story.view.dispute?.amount ?? amount),
  compensationSucceeds: (story) =>
    isStuck(story) && story.unrefunded > 0 && story.compensationSucceeds(),
};

const RESOLVES: Readonly<Record<string, Event>> = {
  resolveRefund: (story, { way, nth }) =>
    story.own[nth - 1]?.state === 'stuck' && story.resolveRefund(way, nth),
  resolveCompensation: (story, { way }) => isStuck(story) && story.resolveCompensation(way),
  settleKept: (story, { way }) => story.money.amountKept > 0 && story.settleKept(way),
};

const isHeld = ({ own }: Story, nth: number): boolean => own[nth - 1]?.hold !== undefined;

const HOLDS: Readonly<Record<string, Event>> = {
  holdRefund: (story, { nth }) =>
    story.own[nth - 1]?.state === 'stuck' && !isHeld(story, nth) && story.holdRefund(nth),
  holdNewRefund: (story, { amount }) =>
    canRefund(story, amount) && story.stuckRefund(amount).holdRefund(),
  payRest: (story, { nth }) => story.dues.get(`own-${nth}`)?.amount && story.payRest(nth),
  retryInAddition: (story, { nth }) =>
    story.own[nth - 1]?.state === 'stuck' && !isHeld(story, nth) && story.retryInAddition(nth),
};

/** Checks a rule after each event of random stories. */
async function always(
  events: typeof EVENTS,
  rule: (story: Story, shuffle: Shuffle) => void,
): Promise<void> {
  const property = fc.property(
    fc.constantFrom('confirmed', 'needs_attention'),
    fc.array(fc.tuple(fc.constantFrom(...Object.keys(events)), choices), {
      maxLength: 25,
      size: 'max',
    }),
    fc.array(fc.nat(), { minLength: 40, maxLength: 40 }),
    (status, happenings, ranks) => {
      const story = new Story(status);
      const shuffle: Shuffle = (items) =>
        items
          .map((item, index) => ({ item, rank: ranks[index % ranks.length]! }))
          .sort((one, other) => one.rank - other.rank)
          .map(({ item }) => item);
      for (const [name, chosen] of happenings) {
        if (events[name]!(story, chosen)) rule(story, shuffle);
      }
    },
  );
  await fc.assert(property, { numRuns: MONEY_RUNS });
}

type Shuffle = <Item>(items: readonly Item[]) => Item[];

const ALL = { ...EVENTS, ...RESOLVES, ...HOLDS };

/** A payment outside is not added to the call's own late refund, and counts no longer if that fails. */
function paidOutsideFor({ id, key, amount, resolve }: OwnRefund, { covers }: Allocation): number {
  const { paidOutside, paidBy } = termsOf(resolve) ?? {};
  const isSent = covers.refunds.get(id)?.linked?.refundKey === key;
  return paidOutside && !isSent ? (paidBy?.outside ?? amount) : 0;
}

const amountsOf = (money: Money) => [
  money.amountRefunded,
  money.amountPending,
  money.amountSettled,
  money.amountKept,
  money.remainder,
  money.owed,
];

describe('the money of an order, after any events,', function () {
  this.timeout(MONEY_TIMEOUT_MS);

  it('has no amount that is negative or a fraction', async () => {
    await always(ALL, ({ money }) => {
      for (const amount of amountsOf(money)) assert.ok(Number.isInteger(amount) && amount >= 0);
    });
  });

  it('is what the provider reports and the open refunds, unless an operator has resolved', async () => {
    await always(EVENTS, ({ money, view, own }) => {
      const reported = (status: string) =>
        totalOf(view.providerRefunds.filter((one) => one.status === status));
      const open = own.filter(
        ({ key, state }) =>
          state === 'stuck' &&
          !view.providerRefunds.some((one) => one.refundKey === key && isLive(one)),
      );

      assert.deepEqual(
        [money.amountRefunded, money.amountPending, money.amountSettled],
        [reported('succeeded'), reported('pending') + totalOf(open), 0],
      );
    });
  });

  it('counts each unit once, and only if it was paid, when resolves are held', async () => {
    await always({ ...EVENTS, ...HOLDS }, ({ money, allocation, view, own, order }) => {
      if (order.status !== 'confirmed') return;
      const paid = totalOf(view.providerRefunds.filter(({ status }) => status === 'succeeded'));
      const outside = own.reduce((sum, one) => sum + paidOutsideFor(one, allocation), 0);

      assert.equal(money.amountRefunded, Math.min(CHARGE, paid + outside));
    });
  });

  it('never asks for more than the provider holds', async () => {
    await always(ALL, (story) => {
      const held = Math.max(0, story.unrefunded - amountDisputed(story.view.dispute));

      assert.ok(totalOf([...story.dues.values()]) <= held);
    });
  });

  it('adds up to the charge, and to more only if nothing is left to return', async () => {
    await always(ALL, ({ money, allocation: { covers }, order, own, view }) => {
      // It does not record what it has settled.
      const hasOldResolve = covers.compensation && !covers.compensation.resolve?.terms;
      if (order.status === 'needs_attention' || hasOldResolve) return;
      const leftToDispute = own
        .filter(isLive)
        .reduce((sum, { id }) => sum + (covers.refunds.get(id)?.disputed ?? 0), 0);
      const elsewhere =
        order.status === 'confirmed'
          ? leftToDispute
          : leftToDispute + amountDisputed(view.dispute) + (covers.compensation?.byOperator ?? 0);

      const total =
        money.amountRefunded +
        money.amountPending +
        money.amountSettled +
        elsewhere +
        money.remainder;

      assert.ok(total === CHARGE || (total > CHARGE && money.remainder === 0), `${total}`);
    });
  });

  it('does not depend on the order in which the provider’s reports arrive', async () => {
    await always(ALL, (story, shuffle) => {
      const { record, views } = story;
      const { followsCompensation } = record!;
      // The mirror had read the first view, and then gets all of them at once, in any order.
      const arrive = (reports: typeof views): PaymentRecord => {
        const now = story.tick();
        const start = { ...record!, view: views[0]! };
        return reports.reduce(
          (stored, view) => withView(stored, { view, followsCompensation }, now),
          start,
        );
      };

      assert.deepEqual(amountsOf(story.moneyWith(arrive(shuffle(views)))), amountsOf(story.money));
    });
  });

  it('does not depend on the order in which a report lists its refunds', async () => {
    await always(ALL, (story, shuffle) => {
      const { record, view, money } = story;
      const shuffled = {
        ...record!,
        view: { ...view, providerRefunds: shuffle(view.providerRefunds) },
      };

      assert.deepEqual(amountsOf(story.moneyWith(shuffled)), amountsOf(money));
    });
  });
});
