import assert from 'node:assert/strict';
import type { Movement } from '../../src/domain/account/movements/movement.ts';
import { movementsOf } from '../../src/domain/account/movements/movements.ts';
import type { ChargedOrder } from '../../src/domain/account/movements/movements.ts';
import { rulesOutRefunds } from '../../src/domain/dispute.ts';
import { totalOf } from '../../src/domain/money.ts';
import { amountsOfView, netOf } from '../../src/domain/payment-view.ts';
import type { StepRecord } from '../../src/saga/model/index.ts';
import { forStories, MISCHIEF, nthOf, pick, WORLD } from './generated-stories.ts';
import type { Event, Shop } from './generated-stories.ts';
import { Story } from './money-story.ts';

const inWords = ({ kind, amount, providerId = '' }: Movement): string =>
  `${kind} ${amount} ${providerId}`.trim();

/** The movements after the charge. */
const told = ({ movements }: Story): string[] => movements.slice(1).map(inWords);

describe('the movements of an order of $30', () => {
  it('books a pending refund when it succeeds, beside the provider’s date', () => {
    const story = new Story('confirmed').dashboardRefund(1_200, 'pending');
    assert.deepEqual(told(story), []);
    const february = story.tick().toISOString();

    const [, refund] = story.refundEnds('succeeded').movements;

    assert.equal(inWords(refund!), 'refund -1200 re_1');
    assert.ok(refund!.providerAt! < february && february < refund!.at);
  });

  it('keeps a dashboard refund whole, although a hold has taken a part or all', () => {
    for (const amount of [1_000, 1_200]) {
      const story = new Story('confirmed').stuckRefund(1_000).holdRefund().dashboardRefund(amount);

      assert.deepEqual(told(story), [`refund -${amount} re_1`]);
    }
  });

  it('keeps a refund and its failure after a payment outside', () => {
    const story = new Story('confirmed').ownRefund(1_000).refundEnds('failed').settleRefund();

    assert.deepEqual(told(story), [
      'refund -1000 re_1',
      'refund-failed 1000 re_1',
      'outside -1000',
    ]);
  });

  it('has none for a refund that never succeeds, a hold, or an operator’s word', () => {
    const story = new Story('confirmed').dashboardRefund(500, 'pending').refundEnds('failed');
    story.stuckRefund(300).refundIsRejected().stuckRefund(400).holdRefund();

    assert.deepEqual(told(story.stuckRefund(700).resolveRefund()), []);
  });

  it('books only what was due as paid outside, and keeps that if the call pays too', () => {
    const story = new Story('confirmed').stuckRefund(1_000).dashboardRefund(700).payRest();

    assert.deepEqual(told(story.callLands('succeeded')), [
      'refund -700 re_1',
      'outside -300',
      'refund -1000 re_2',
    ]);
  });

  it('books no payment outside if the call had paid before the resolve, or has ended by itself', () => {
    const paid = new Story('confirmed').stuckRefund(1_000).callLands('succeeded');
    const ended = new Story('confirmed').stuckRefund(1_000).resolveRefund('paid outside');

    assert.deepEqual(told(paid.resolveRefund('paid outside')), ['refund -1000 re_1']);
    assert.deepEqual(told(ended.callSucceeds()), ['refund -1000 re_1']);
  });

  it('books each change of the disputed amount under the dispute that has changed', () => {
    const story = new Story('confirmed').dispute('warning_needs_response', 1_000);
    story.dispute('needs_response').dispute('lost').dispute('needs_response', 1_500, 'dp_2');

    assert.deepEqual(told(story.dispute('lost', 1_000, 'dp_1')), [
      'dispute -1000 dp_1',
      'dispute -500 dp_2',
      'dispute-returned 500 dp_2',
    ]);
  });

  it('names no dispute if the one that has changed is not the one that the payment shows', () => {
    const story = new Story('confirmed').dispute('needs_response', 1_000);

    story.dispute('needs_response', 1_500, 'dp_2').dispute('needs_response', 500);

    assert.equal(told(story).at(-1), 'dispute-returned 1000');
  });

  it('keeps the date of a compensation when a later read shows its parts', () => {
    const story = new Story('needs_attention');
    story.isUnread = true;
    const [, unread] = story.dashboardRefund(700).compensationSucceeds().movements;

    const [, ...parts] = story.read().movements;

    assert.equal(inWords(unread!), 'refund -3000');
    assert.deepEqual(parts.map(inWords), ['refund -700 re_1', 'refund -2300 re_2']);
    assert.deepEqual(new Set(parts.map(({ at }) => at)), new Set([unread!.at]));
  });

  describe('without a read of the payment', () => {
    const day = (n: number): string => new Date(Date.UTC(2026, 0, n)).toISOString();
    const step = (name: string, fields: Partial<StepRecord>): StepRecord => ({
      name,
      key: name,
      state: 'done',
      compensationKey: `comp:${name}`,
      compensationState: 'none',
      ...fields,
    });
    const compensated = (outcome: string): Partial<StepRecord> => ({
      compensationState: 'done',
      compensationEndedAt: day(5),
      details: { outcome },
    });
    const authorized = step('payment', { endedAt: day(3) });

    for (const [what, steps, expected, more] of [
      ['a decline', [step('payment', { state: 'refused' })], []],
      ['a step without a time', [step('payment', {})], ['2: 3000']],
      ['a step from a clock that lags', [step('payment', { endedAt: day(1) })], ['2: 3000']],
      ['an authorization', [authorized, step('capture', { state: 'pending' })], []],
      ['a capture', [authorized, step('capture', { endedAt: day(4) })], ['4: 3000']],
      [
        'a released authorization',
        [{ ...authorized, ...compensated('voided') }, step('capture', { state: 'unknown' })],
        [],
      ],
      [
        'a charge without a response that is refunded',
        [step('payment', { state: 'unknown', endedAt: day(3), ...compensated('refunded') })],
        ['5: 3000', '5: -3000'],
      ],
      [
        'a part that staff have captured',
        [authorized, step('capture', { state: 'unknown', endedAt: day(4) })],
        ['3: 2000'],
        { partialCapture: { amountCharged: 2_000, currency: 'USD' }, chargedAt: new Date(day(3)) },
      ],
    ] satisfies [string, StepRecord[], string[], Partial<ChargedOrder>?][]) {
      it(`dates ${what}`, () => {
        const placed = { input: { amountMinor: 3_000 }, createdAt: new Date(day(2)) };

        const movements = movementsOf(
          { ...placed, status: 'cancelled', steps, ...more },
          [],
          null,
          [],
        );

        assert.deepEqual(
          movements.map(({ at, amount }) => `${new Date(at).getUTCDate()}: ${amount}`),
          expected,
        );
      });
    }
  });
});

describe('the movements of generated stories', () => {
  const retry: Event = (shop, { nth }) => {
    const own = pick(
      shop.story.own.filter(({ state, hold }) => state === 'stuck' && !hold),
      nth,
    );
    if (own) shop.send(nthOf(own.id));
  };
  /** The service rejects a compensation after a refund has failed, and lets it wait for a pending one. */
  const compensate: Event = (shop) => {
    const { order, view } = shop.story;
    const isClear = view.providerRefunds.every(({ status }) => status === 'succeeded');
    if (order.status === 'needs_attention' && isClear && shop.accepts(0))
      shop.story.compensationSucceeds();
  };
  const secondDispute: Event = ({ story }, { amount }) => {
    const { dispute } = story.view;
    const standing = dispute && rulesOutRefunds(dispute) ? dispute.amount : 0;
    if (dispute?.id === 'dp_1') story.dispute('needs_response', standing + amount, 'dp_2');
  };
  const lateCall: Event = (shop, { nth, status }) => {
    const { own, view } = shop.story;
    const late = pick(own, nth);
    const isSent = view.providerRefunds.some(({ refundKey }) => refundKey === late?.key);
    if (late && late.state !== 'refused' && !isSent && shop.accepts(late.amount))
      shop.story.callLands(status, own.indexOf(late) + 1);
  };
  /** A call ends with success only once its refund has succeeded. */
  const settles =
    (event: Event): Event =>
    (shop, chosen) => {
      event(shop, chosen);
      const { own, view } = shop.story;
      for (const [index, { status, refundKey }] of view.providerRefunds.entries())
        if (status === 'pending' && own.some((one) => one.key === refundKey && one.paidAt))
          shop.story.refundEnds('succeeded', index + 1);
    };
  const events = Object.fromEntries(
    Object.entries({
      ...WORLD,
      ...MISCHIEF,
      more: MISCHIEF['anyAction']!,
      retry,
      compensate,
      secondDispute,
      lateCall,
    }).map(([name, event]) => [name, settles(event)]),
  );

  /** The sum of each kind at each time, because a read may split a compensation into its refunds. */
  const sumsOf = (movements: readonly Movement[]): Map<string, number> =>
    new Map(
      [...Map.groupBy(movements, ({ at, kind }) => `${at} ${kind}`)].map(([key, same]) => [
        key,
        totalOf(same),
      ]),
    );

  it('never change an earlier period', async () => {
    const closed = new WeakMap<Shop, { end: string; sums: Map<string, number> }>();

    await forStories(events, (shop) => {
      const { movements } = shop.story;
      const { end, sums } = closed.get(shop) ?? {};
      if (end) assert.deepEqual(sumsOf(movements.filter(({ at }) => at < end)), sums);
      closed.set(shop, { end: shop.story.tick().toISOString(), sums: sumsOf(movements) });
    });
  });

  it('add up to the audit’s net at the provider, and to what operators have paid outside', async () => {
    await forStories(events, ({ story, paidOutside }) => {
      if (story.isUnread) return;
      const { movements, view } = story;
      const outside = movements.filter(({ kind }) => kind === 'outside');

      assert.equal(totalOf(movements) - totalOf(outside), netOf(amountsOfView(view)));
      assert.equal(totalOf(outside) + paidOutside, 0);
    });
  });
});
