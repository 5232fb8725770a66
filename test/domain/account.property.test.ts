import assert from 'node:assert/strict';
import type { Debt } from '../../src/domain/account/debts/debt.ts';
import { totalOf } from '../../src/domain/money.ts';
import {
  follow,
  forStories,
  MISCHIEF,
  MONEY_TIMEOUT_MS,
  nthOf,
  pick,
  WORLD,
} from './generated-stories.ts';
import type { Event, Shop } from './generated-stories.ts';
import { CHARGE } from './money-story.ts';

/** What the debt's `next` would send to the customer. */
function askedBy({ story }: Shop, { refundId, next, left }: Debt): number {
  const isSent = story.view.providerRefunds.some(({ refundKey }) => refundKey === refundId);
  if (next.do === 'retry') return isSent ? 0 : left;
  const isPromised = next.do === 'taken-on' && next.way === 'dashboard';
  return next.do === 'pay' || isPromised ? next.amount : 0;
}

/** New money in the dashboard. Beside an unsent refund, the order could take it for that refund's. */
const goodwill: Event = (shop, { amount, status }) => {
  const { order, own } = shop.story.read();
  const isBusy = own.some(({ state }) => state === 'running' || state === 'stuck');
  if (order.status !== 'confirmed' || isBusy || shop.requested + amount > CHARGE) return;
  shop.requested += amount;
  shop.story.dashboardRefund(amount, status);
};

describe('following what each debt says to do next', function () {
  this.timeout(MONEY_TIMEOUT_MS);

  it('never returns more than the charge, and is never refused, whatever has happened', async () => {
    await forStories({ ...WORLD, ...MISCHIEF, more: MISCHIEF['anyAction']! }, (shop) => {
      const { story } = shop;
      if (story.isUnread) return;
      const { debts, money } = story.account;
      const asked = debts.map((debt) => ({ debt, amount: askedBy(shop, debt) }));
      assert.ok(totalOf(asked) <= Math.max(0, CHARGE - shop.returned), JSON.stringify(debts));
      for (const { debt, amount } of asked.filter((one) => one.amount > 0)) {
        const { next, actions, amountDue, refundId } = debt;
        if (next.do === 'pay' && next.way === 'outside')
          assert.deepEqual([actions.includes('pay-outside'), amountDue], [true, amount]);
        else assert.ok(shop.accepts(amount), JSON.stringify(debt));
        if (next.do === 'pay' && next.way === 'refund')
          assert.ok(amount <= money.remainder, refundId);
      }
    });
  });

  it('pays each request exactly once, and raises no sign of an overpayment', async () => {
    const staff: Event = (shop, chosen) => {
      // Without a read, staff check the provider first.
      const debt = pick(shop.story.read().account.debts, chosen.nth);
      if (debt === undefined) return;
      follow(shop, debt, chosen);
      // With two holds, the money must count for the one whose operator was told to pay.
      if (debt.state === 'held' && debt.next.do === 'pay')
        assert.notEqual(shop.story.debt(debt.refundId).next.do, 'pay');
    };
    await forStories(
      { ...WORLD, goodwill, staff, more: staff },
      ({ story }) => assert.deepEqual(story.account.overpaid, []),
      (shop) => {
        finish(shop);
        assert.equal(shop.returned, shop.requested);
        assert.deepEqual(shop.story.account.overpaid, []);
      },
    );
  });
});

/** Nothing fails any more, and staff work until every debt is closed. */
function finish(shop: Shop): void {
  const { story } = shop;
  for (let round = 0; round < 100; round += 1) {
    for (const [index, { status }] of story.read().view.providerRefunds.entries())
      if (status === 'pending') story.refundEnds('succeeded', index + 1);
    const open = story.account.debts.filter(({ state }) => state !== 'closed');
    const debt = open.find(({ next }) => next.do !== 'wait' || next.because !== 'hold') ?? open[0];
    if (debt === undefined) return;
    if (debt.state === 'open') shop.send(nthOf(debt.refundId!));
    else follow(shop, debt, { flip: false, status: 'succeeded' });
  }
  assert.fail(`The debts do not end: ${JSON.stringify(story.account.debts)}`);
}
