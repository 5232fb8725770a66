/** Generated stories of one order's money. */
import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import type { Debt, DebtAction } from '../../src/domain/account/debts/debt.ts';
import { amountDisputed, rulesOutRefunds } from '../../src/domain/dispute.ts';
import { isLive } from '../../src/domain/refund.ts';
import { CHARGE, Story } from './money-story.ts';

/** How many stories each property of money gets. The suite `release` asks for more. */
export const MONEY_RUNS = Number(process.env['MONEY_RUNS'] ?? 300);

/** The time that such a property may take. */
export const MONEY_TIMEOUT_MS = 120_000 + MONEY_RUNS * 50;

/** Few amounts, so that refunds often look alike. */
const choices = fc.record({
  amount: fc.constantFrom(300, 500, 1_000, 1_500, CHARGE),
  status: fc.constantFrom('pending', 'succeeded'),
  nth: fc.nat(11),
  flip: fc.boolean(),
});
type Choices = typeof choices extends fc.Arbitrary<infer Value> ? Value : never;

/** A story, with what really happens outside the provider. */
export class Shop {
  readonly story: Story;
  requested: number;
  paidOutside = 0;

  constructor(status: 'confirmed' | 'needs_attention') {
    this.story = new Story(status);
    this.requested = status === 'confirmed' ? 0 : CHARGE;
  }

  /** What the customer has got, or is getting. */
  get returned(): number {
    const { unrefunded, view } = this.story;
    return CHARGE - unrefunded + amountDisputed(view.dispute) + this.paidOutside;
  }

  /** Whether the provider would make a refund. */
  accepts(amount: number): boolean {
    return amount <= this.story.unrefunded && !rulesOutRefunds(this.story.view.dispute);
  }

  /** A call reaches the provider, or asks for the refund that it has made. */
  send(nth: number): void {
    const { story } = this;
    const sent = story.view.providerRefunds.find(({ refundKey }) => refundKey === `own-${nth}`);
    if (sent ? isLive(sent) : this.accepts(story.own[nth - 1]!.amount)) story.callSucceeds(nth);
    else story.refundIsRejected(nth);
  }

  payOutside({ refundId, state, amountDue = 0 }: Debt): void {
    const { story } = this;
    this.paidOutside += amountDue;
    if (state === 'failed') story.settleRefund(refundId, amountDue);
    else if (state === 'kept') story.settleKept('paid outside');
    else if (refundId) story.payRest(nthOf(refundId));
    else story.resolveCompensation('paid outside');
  }

  hold({ refundId }: Debt): void {
    if (refundId) this.story.holdRefund(nthOf(refundId));
    else this.story.holdCompensation();
  }
}

export const nthOf = (refundId: string): number => Number(refundId.replace('own-', ''));
export const pick = <Item>(items: readonly Item[], nth: number): Item | undefined =>
  items[nth % items.length];

export type Event = (shop: Shop, choices: Choices) => unknown;

/** What happens without staff. Each does nothing if the product or the provider would refuse it. */
export const WORLD: Readonly<Record<string, Event>> = {
  request(shop, { amount }) {
    const { order, money } = shop.story;
    if (order.status !== 'confirmed' || rulesOutRefunds(money.dispute)) return;
    if (amount > money.remainder || shop.requested + amount > CHARGE) return;
    shop.requested += amount;
    shop.story.refundInFlight(amount);
  },
  callEnds(shop, { nth, flip }) {
    const own = pick(
      shop.story.own.filter(({ state }) => state === 'running'),
      nth,
    );
    if (own && flip) shop.story.callGetsStuck(nthOf(own.id));
    else if (own) shop.send(nthOf(own.id));
  },
  refundEnds({ story }, { nth, flip }) {
    const refund = pick(story.view.providerRefunds.filter(isLive), nth);
    const index = story.view.providerRefunds.indexOf(refund!);
    if (refund) story.refundEnds(flip ? 'failed' : 'succeeded', index + 1);
  },
  readFails: ({ story }) => (story.isUnread = true),
  read: ({ story }) => story.read(),
};

/** What staff and banks may do, whatever the order says. */
export const MISCHIEF: Readonly<Record<string, Event>> = {
  dashboardRefund: (shop, { amount, status }) =>
    shop.accepts(amount) && shop.story.dashboardRefund(amount, status),
  dispute({ story }, { amount, flip }) {
    const { dispute } = story.view;
    if (dispute === null) story.dispute('needs_response', amount);
    else if (dispute.status === 'needs_response') story.dispute(flip ? 'won' : 'lost');
  },
  anyAction(shop, { nth, amount }) {
    const { story } = shop;
    const offers = story.account.debts.flatMap((debt) =>
      debt.actions.map((action) => ({ debt, action })),
    );
    const { debt, action } = pick(offers, nth) ?? {};
    if (debt === undefined || action === undefined) return;
    const { refundId, state, left } = debt;
    const acts: Record<DebtAction, () => unknown> = {
      retry: () => refundId && state === 'stuck' && story.retryInAddition(nthOf(refundId)),
      resolve: () => (state === 'kept' ? story.settleKept() : shop.hold(debt)),
      'pay-outside': () => shop.payOutside(debt),
      refund: () => story.refundInFlight(Math.min(left, amount), refundId),
      decide: () => answer(story, debt),
      withdraw: () =>
        state === 'failed'
          ? story.act({ action: 'withdraw', refundId: refundId! })
          : story.withdrawCall(nthOf(refundId!)),
    };
    acts[action]();
  },
};

const answer = (story: Story, { refundId, next }: Debt): Story =>
  story.act({
    action: 'decide',
    refundId: refundId!,
    inAdditionTo: 'about' in next ? next.about : [],
  });

/**
 * Does what a debt's `next` says. Staff know that no later refund was meant as its money.
 *
 * @param flip whether they take another way that the debt offers.
 */
export function follow(
  shop: Shop,
  debt: Debt,
  { flip, status }: Pick<Choices, 'flip' | 'status'>,
): void {
  const { story } = shop;
  const { refundId, next, actions } = debt;
  const allowed = (action: DebtAction): void => assert.ok(actions.includes(action), action);
  if (next.do === 'decide' && actions.includes('decide')) answer(story, debt);
  else if (next.do === 'decide' && debt.stop) story.retryInAddition(nthOf(refundId!));
  else if (next.do === 'decide' || (next.do === 'retry' && flip)) {
    allowed('resolve');
    shop.hold(debt);
  } else if (next.do === 'retry') {
    allowed('retry');
    if (refundId) shop.send(nthOf(refundId));
    else story.compensationSucceeds();
  } else if (next.do !== 'pay') return;
  else if (next.way === 'outside' || (flip && actions.includes('pay-outside'))) {
    allowed('pay-outside');
    shop.payOutside(debt);
  } else {
    assert.ok(shop.accepts(next.amount), `the provider refuses ${next.amount}`);
    if (next.way === 'dashboard') story.dashboardRefund(next.amount, status);
    else story.refundInFlight(next.amount, refundId);
  }
}

export async function forStories(
  events: Readonly<Record<string, Event>>,
  afterEach: (shop: Shop) => void,
  atEnd: (shop: Shop) => void = () => undefined,
): Promise<void> {
  const property = fc.property(
    fc.constantFrom('confirmed', 'confirmed', 'needs_attention'),
    fc.array(fc.tuple(fc.constantFrom(...Object.keys(events)), choices), {
      maxLength: 40,
      size: 'max',
    }),
    (status, happenings) => {
      const shop = new Shop(status);
      for (const [name, chosen] of happenings) {
        events[name]!(shop, chosen);
        afterEach(shop);
      }
      atEnd(shop);
    },
  );
  await fc.assert(property, { numRuns: MONEY_RUNS });
}
