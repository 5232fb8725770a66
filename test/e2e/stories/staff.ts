/** What staff do on an order's page. They see only its cards, and send what its dialogs send. */
import assert from 'node:assert/strict';
import { goodsOf } from '../../../src/client/rejected-returns.ts';
import {
  amountDueOf,
  decideFields,
  liftField,
  resolveFields,
  restockFields,
  retryFields,
} from '../../../src/console/order/action-fields.ts';
import { currentOf } from '../../../src/console/order/calls.ts';
import type { DebtCall } from '../../../src/console/order/calls.ts';
import { cardsOf } from '../../../src/console/order/cards.ts';
import type { DebtCard } from '../../../src/console/order/cards.ts';
import type { DebtAction } from '../../../src/domain/account/index.ts';
import type { OrderItem } from '../../../src/domain/order.ts';
import type { Story } from './story.ts';

export type Deed = () => Promise<void>;

/** Whether a colleague has made this dashboard refund for that call. */
const isMeantFor = ({ meantFor }: Story, { debt }: DebtCall, id: string): boolean =>
  meantFor.has(id) && meantFor.get(id) === debt.refundId;

/** The answer to "The customer is owed this refund in addition". */
function isInAddition(story: Story, call: DebtCall): boolean {
  const { stop } = call.debt;
  if (stop === undefined) return false;
  if (story.isWild) return story.random.chance(0.5);
  return !stop.refunds.some((id) => isMeantFor(story, call, id));
}

function leaveWithOrder({ returns }: Story, items: readonly OrderItem[] = []): void {
  for (const { sku } of items) returns.delete(sku);
}

const BUTTONS: Readonly<Record<DebtAction, (story: Story, call: DebtCall) => Promise<void>>> = {
  retry: (story, call) => story.send(`${call.path}/retry`, retryFields(call)),

  resolve: (story, call) =>
    story.send(`${call.path}/resolve`, resolveFields(call, false, isInAddition(story, call))),

  async 'pay-outside'(story, call) {
    // The dialog requires the box if nothing is due without it.
    const isOther = call.debt.amountDue === undefined || isInAddition(story, call);
    story.paidOutside += amountDueOf(call, isOther) ?? 0;
    await story.send(`${call.path}/resolve`, resolveFields(call, true, isOther));
  },

  refund(story, { debt: { refundId, left } }) {
    const { order } = story.page;
    // Staff may clear the box "Restock items".
    const goods = story.random.chance(0.7) ? goodsOf(order, refundId)?.items : undefined;
    const amount = refundId === undefined ? order.refundable : left;
    const fields = { amount, replaces: refundId, ...restockFields(order, goods) };
    return story.send(`${story.path}/refunds`, fields);
  },

  decide(story, call) {
    const { next } = call.debt;
    const { moneyActions = [] } = story.page.order;
    // A refund cannot pay two debts with the same money, and the API says so.
    const isUsed = (id: string): boolean =>
      moneyActions.some(({ paidBy }) => paidBy?.some((part) => part.id === id));
    const about = next.do === 'decide' ? next.about : [];
    const paid = about.filter((id) =>
      story.isWild ? !isUsed(id) && story.random.chance(0.5) : isMeantFor(story, call, id),
    );
    return story.send(
      `${call.path}/decide`,
      decideFields(about, (id) => paid.includes(id)),
    );
  },

  withdraw(story, call) {
    const { debt, refund, isStuck } = call;
    // The refund that a stuck one replaces is then owed again.
    if (!isStuck || refund?.replaces === undefined) {
      story.requested -= debt.amount;
      leaveWithOrder(
        story,
        isStuck ? refund?.items : goodsOf(story.page.order, debt.refundId)?.items,
      );
    }
    return story.send(`${call.path}/withdraw`, liftField(call));
  },
};

/** Each button of each debt's card. */
export const everyButton = (story: Story): Deed[] =>
  cardsOf(story.page, undefined).flatMap(({ call }) =>
    call.debt.actions.map((action) => () => BUTTONS[action](story, call)),
  );

/** The withdrawals of the refunds that nobody has tried to pay in another way. A failed try would then be owed itself. */
export function withdrawals(story: Story): Deed[] {
  const hasFailedTry = story.payment.providerRefunds.some(
    ({ status, refundKey }) => status === 'failed' && refundKey === null,
  );
  return cardsOf(story.page, undefined)
    .map(({ call }) => call)
    .filter(({ debt }) => debt.actions.includes('withdraw') && debt.paidBy.length === 0)
    .filter(({ debt }) => ![...story.meantFor.values()].includes(debt.refundId ?? ''))
    .filter(({ isStuck }) => !isStuck || !hasFailedTry)
    .map((call) => () => BUTTONS.withdraw(story, call));
}

/** What the page asks for: one deed for each card that has something to do. */
export function instructions(story: Story): Deed[] {
  const { page, path } = story;
  const { order, refunds } = page;
  const ofGoods = refunds.flatMap(({ refundId }): Deed | [] => {
    const goods = goodsOf(order, refundId);
    if (!goods?.isDue) return [];
    return () => {
      if (story.random.chance(0.6))
        return story.send(`${path}/refunds`, { amount: 0, ...restockFields(order, goods.items) });
      leaveWithOrder(story, goods.items);
      return story.send(`${path}/acknowledge`, { refundId });
    };
  });
  return [
    ...cardsOf(page, undefined)
      .filter(({ needsOperator, call }) => needsOperator && call.debt.next.do !== 'wait')
      .map((card) => () => follow(story, card)),
    ...ofGoods,
    ...(order.overpaid ? [() => story.send(`${path}/acknowledge`, {})] : []),
  ];
}

/** Presses the main button, or takes another way to pay that the card offers. */
async function follow(story: Story, { call, main }: DebtCard): Promise<void> {
  const { state, next, actions, stop } = call.debt;
  const press = (action: DebtAction): Promise<void> => {
    assert.ok(actions.includes(action), `Property 4: the card asks for ${action}, and lacks it`);
    return BUTTONS[action](story, call);
  };
  const { chance } = story.random;
  if (main === 'retry' && chance(0.6)) return press('resolve');
  if (next.do === 'pay' && actions.includes('pay-outside') && chance(0.25))
    return press('pay-outside');
  if (main) return press(main);
  if (next.do === 'pay') return payInDashboard(story, call, next.amount);
  const mayRetry = stop && actions.includes('retry') && isInAddition(story, call);
  if (mayRetry && chance(0.5)) return press('retry');
  return press(state === 'stuck' ? 'resolve' : 'pay-outside');
}

async function payInDashboard(story: Story, call: DebtCall, amount: number): Promise<void> {
  const isPending = story.random.chance(0.25);
  await story.atProvider('refunds', { amount, ...(isPending && { pendingReason: 'processing' }) });
  const after = currentOf(call, story.page)?.debt?.next.do;
  assert.notEqual(after, 'pay', 'Property 5: an operator has paid, and is told to pay again');
}
