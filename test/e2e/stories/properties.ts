/** What must hold on an order's page, by the records of the provider and the inventory. */
import assert from 'node:assert/strict';
import { goodsOf } from '../../../src/client/rejected-returns.ts';
import { cardsOf } from '../../../src/console/order/cards.ts';
import type { DebtCard } from '../../../src/console/order/cards.ts';
import { timelineOf } from '../../../src/console/order/timeline.ts';
import type { Entry } from '../../../src/console/order/timeline-entry.ts';
import { formatMoney, totalOf } from '../../../src/domain/money.ts';
import type { OrderDocument } from '../../../src/orders/documents.ts';
import { until } from '../../support/until.ts';
import { CHARGE, SKUS } from './story.ts';
import type { Story } from './story.ts';

/** Checks a calm order. `Story.send` checks property 4: the API accepts what a card sends. */
export async function checkPage(story: Story): Promise<void> {
  const { order, refunds, movements } = story.page;
  const cards = cardsOf(story.page, undefined);
  const timeline = timelineOf(order, refunds, [], movements);
  await checkQueue(story);
  checkCards(story, cards);
  checkProviderAmounts(story, cards, timeline);
  checkFailures(story, timeline);
  await checkGoods(story, cards);
  if (story.isWild) return;
  const paid = story.refunded + story.paidOutside;
  assert.ok(paid <= story.requested, `Property 5: ${paid} is paid, of ${story.requested}`);
  // A customer can dispute what they have got outside the provider.
  assert.ok(story.disputed > 0 || !order.overpaid, 'Property 5: the order is overpaid');
}

/** Checks an order whose page asks for nothing more. */
export function checkEnd(story: Story): void {
  const { page, isWild, refunded, paidOutside, disputed, requested } = story;
  assert.deepEqual(page.order.attention, [], 'Property 5: the queue has a case without a way out');
  const got = refunded + paidOutside + disputed;
  assert.ok(isWild || got >= requested, `Property 5: the customer has only ${got} of ${requested}`);
}

async function checkQueue({ stack, orderId, userId, page: { order } }: Story): Promise<void> {
  const unchecked = 'select from account_checks where order_id = $1';
  await until(async () => (await stack.ordersPool.query(unchecked, [orderId])).rowCount === 0);
  const { json } = await stack.get(`/orders?attention=true&userId=${userId}`);
  assert.equal(
    (json['orders'] as OrderDocument[]).length,
    Math.min(1, order.attention.length),
    `Property 1: the list, for the attention [${order.attention.join()}]`,
  );
  assert.equal(
    order.attention.includes('refund-owed'),
    (order.debts ?? []).some(({ state }) => state === 'failed'),
    'Property 1: refund-owed',
  );
}

function checkCards(story: Story, cards: readonly DebtCard[]): void {
  const ids = cards.map(({ call }) => call.debt.refundId);
  assert.deepEqual(ids, [...new Set(ids)], 'Property 2: a debt has two cards');
  const toPay = cards.filter(
    ({ call: { debt } }) => debt.next.do === 'pay' && debt.next.way === 'dashboard',
  );
  assert.ok(toPay.length <= 1, 'Property 5: two holds would share one dashboard refund');
  const asked = totalOf(cards.map((card) => ({ amount: askedBy(story, card) })));
  const left = Math.max(0, CHARGE - story.refunded - story.disputed - story.paidOutside);
  assert.ok(asked <= left, `Property 2: the cards ask for ${asked}, and ${left} is left`);
}

/** A payment outside is made at once. A retry of a call that the provider has sends nothing. */
function askedBy({ payment }: Story, { call: { debt, step } }: DebtCard): number {
  const { next, left } = debt;
  const isSent = payment.providerRefunds.some(({ refundKey }) => refundKey === step.key);
  if (next.do === 'retry') return isSent ? 0 : left;
  const isPromised = next.do === 'taken-on' && next.way === 'dashboard';
  return next.do === 'pay' || isPromised ? next.amount : 0;
}

function checkProviderAmounts(
  { payment, page }: Story,
  cards: readonly DebtCard[],
  timeline: readonly Entry[],
): void {
  const texts = [
    ...cards.map(({ instruction }) => ({ title: '', text: instruction })),
    ...timeline.flatMap(({ title, amount = '', facts, details }) =>
      Object.values({ ...facts, ...details }).map((value) => ({
        title: `${title} ${amount}`,
        text: String(value),
      })),
    ),
  ];
  for (const { id, amount } of payment.providerRefunds) {
    const whole = formatMoney(amount, 'USD');
    for (const { title, text } of texts) {
      const isBare = text.replaceAll(`${whole} (${id}`, '').includes(id);
      const isShown = !isBare || (text === id && title.includes(whole));
      assert.ok(isShown, `Property 3: ${id} is of ${whole}, in "${title}: ${text}"`);
    }
    for (const refund of page.refunds.filter(({ providerRefundId }) => providerRefundId === id))
      assert.equal(refund.providerAmount, amount, `Property 3: the providerAmount of ${id}`);
  }
}

/** A refund also fails if its call is rejected, or if the shop wins the dispute that has paid it. */
function checkFailures({ payment, page }: Story, timeline: readonly Entry[]): void {
  const atProvider = payment.providerRefunds.filter(({ status }) => status === 'failed');
  const others = page.refunds
    .filter(({ status, failedAt }) => status === 'failed' || failedAt !== undefined)
    .filter(({ failureCode }) => failureCode !== 'withdrawn')
    .filter(({ providerRefundId }) => !atProvider.some(({ id }) => id === providerRefundId));
  const titles = timeline.map(({ title }) => title);
  assert.equal(
    titles.filter((title) => /^Refund of \S+ (failed|rejected)$/.test(title)).length,
    atProvider.length + others.length,
    `One failure is one entry: ${titles.join('; ')}`,
  );
}

/** Each returned unit is in one place: in stock, in a refund that has not ended, or on a card of an order in the queue. */
async function checkGoods(story: Story, cards: readonly DebtCard[]): Promise<void> {
  const { order, refunds } = story.page;
  const ledger = await story.stack.inventory.ledger(story.orderId);
  const isOnCard = (refundId: string): boolean =>
    goodsOf(order, refundId)?.isDue === true ||
    cards.some(({ call, goods }) => call.debt.refundId === refundId && goods !== undefined);
  const places = [
    ...ledger.filter(({ kind }) => kind === 'release'),
    ...refunds.filter(({ status }) => status === 'pending'),
    ...(order.rejectedReturns ?? []).filter(
      ({ refundId }) => order.attention.length > 0 && isOnCard(refundId),
    ),
  ];
  assert.deepEqual(
    places
      .flatMap(({ items = [] }) => items.map(({ sku, quantity }) => `${quantity} ${sku}`))
      .sort(),
    SKUS.filter((sku) => story.returns.has(sku))
      .map((sku) => `1 ${sku}`)
      .sort(),
    'Property 5: the returned units',
  );
}
