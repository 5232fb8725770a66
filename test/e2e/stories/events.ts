/** What can happen next in a story. */
import { restockFields } from '../../../src/console/order/action-fields.ts';
import { rulesOutRefunds } from '../../../src/domain/dispute.ts';
import { isLive } from '../../../src/domain/refund.ts';
import { everyButton, instructions, withdrawals } from './staff.ts';
import type { Deed } from './staff.ts';
import { CHARGE, STAFF } from './story.ts';
import type { Story } from './story.ts';

/** Few amounts, so that refunds often look alike. */
const AMOUNTS = [300, 500, 1_000, 1_200, 3_000];

const debtsOf = ({ page }: Story) => page.order.debts ?? [];

/** What the provider would still refund. */
const roomOf = ({ payment, refunded }: Story): number =>
  rulesOutRefunds(payment.dispute) ? 0 : CHARGE - refunded;

/** What the shop may promise on top. Careful staff promise no more than the charge. */
const newAmounts = (story: Story, most: number): number[] =>
  AMOUNTS.filter((one) => one <= most && (story.isWild || story.requested + one <= CHARGE));

/** A new refund in the Refund dialog, whose user says that it is other money. */
function requests(story: Story): Deed[] {
  const { order } = story.page;
  if (order.status !== 'confirmed') return [];
  const failed = debtsOf(story).filter(({ state }) => state === 'failed');
  return newAmounts(story, order.refundable ?? 0).map((amount) => async () => {
    const { chance } = story.random;
    const sku = chance(0.6) ? story.unreturned.pop() : undefined;
    if (sku) story.returns.add(sku);
    story.requested += amount;
    const send = () =>
      story.send(`${story.path}/refunds`, {
        amount,
        ...(failed.length > 0 &&
          chance(0.5) && { inAdditionTo: failed.map((one) => one.refundId) }),
        ...restockFields(order, sku ? [{ sku, quantity: 1 }] : undefined),
      });
    await (chance(0.5) ? story.whileRejecting(send) : send());
  });
}

/** Each operator holds a stuck refund. Chance alone seldom leads there. */
export async function holdTwo(story: Story): Promise<void> {
  for (const who of STAFF) {
    const amount = story.random.pick([500, 1_000]);
    story.requested += amount;
    await story.whileRejecting(() => story.send(`${story.path}/refunds`, { amount }));
    await story.send(
      `${story.path}/refunds/${story.page.refunds.at(-1)!.refundId}/resolve`,
      {},
      who,
    );
  }
}

/** What a card asks for, while the service rejects calls. So a replacement or a retry gets stuck. */
const inAnOutage = (story: Story): Deed[] =>
  instructions(story).map((deed) => () => story.whileRejecting(deed));

/** A colleague refunds in the dashboard without a look at the order: new money, or a stuck or failed refund's. */
function dashboardRefunds(story: Story): Deed[] {
  const debts = debtsOf(story);
  const refund = async (amount: number, refundId: string | undefined): Promise<void> => {
    await story.atProvider('refunds', { amount });
    if (refundId !== undefined || debts.some(({ state }) => state === 'stuck'))
      story.meantFor.set(story.payment.providerRefunds.at(-1)!.id, refundId ?? 'no debt');
  };
  // A hold takes any dashboard refund, and a dialog takes one answer about all that stop a call.
  if (!story.isWild && debts.some(({ state, stop }) => state === 'held' || stop)) return [];
  const goodwill = newAmounts(story, roomOf(story)).map((amount) => () => {
    story.requested += amount;
    return refund(amount, undefined);
  });
  const repayments = debts.flatMap(({ refundId, state, next, left }): Deed[] => {
    const isPlain = state === 'stuck' ? next.do === 'retry' : next.do === 'pay';
    if (refundId === undefined || !isPlain || left > roomOf(story)) return [];
    return [left, Math.ceil(left * 0.6)].map((amount) => () => refund(amount, refundId));
  });
  return repayments.length > 0 && story.random.chance(0.6) ? repayments : goodwill;
}

/** If a colleague's refund beside a debt fails, the order asks nobody whether it was that money, and may guess wrong. */
const failures = (story: Story): Deed[] =>
  story.payment.providerRefunds
    .filter((one) => isLive(one) && (story.isWild || !story.meantFor.has(one.id)))
    .map(
      ({ id }) =>
        () =>
          story.atProvider('refund-result', { id, status: 'failed' }),
    );

const successes = (story: Story): Deed[] =>
  story.payment.providerRefunds
    .filter(({ status }) => status === 'pending')
    .map(
      ({ id }) =>
        () =>
          story.atProvider('refund-result', { id, status: 'succeeded' }),
    );

/** Careful staff cannot tell what is owed after a dispute is won, or if it takes only a part of a cancelled order. */
function disputes(story: Story): Deed[] {
  const { isWild, payment, page } = story;
  const amounts = isWild || page.order.status === 'confirmed' ? [300, CHARGE] : [CHARGE];
  const ends =
    payment.dispute?.status === 'needs_response' ? ['lost', ...(isWild ? ['won'] : [])] : [];
  return [
    ...(payment.dispute ? [] : amounts.map((amount) => ({ amount }))),
    ...ends.map((status) => ({ status })),
  ].map((fields) => () => story.atProvider('dispute', fields));
}

const anyButton = (story: Story): Deed[] =>
  story.isWild ? everyButton(story) : instructions(story);

/** Each kind of event, with its weight. */
const KINDS: readonly (readonly [(story: Story) => Deed[], number])[] = [
  [requests, 7],
  [failures, 6],
  [anyButton, 6],
  [instructions, 2],
  [dashboardRefunds, 3],
  [inAnOutage, 1],
  [successes, 1],
  [withdrawals, 1],
  [disputes, 1],
];

function oneOf({ random }: Story, deeds: readonly Deed[]): Deed | undefined {
  return random.shuffled(deeds)[0];
}

export function nextEvent(story: Story): Deed | undefined {
  const possible = KINDS.flatMap(([deedsOf, weight]) => {
    const deed = oneOf(story, deedsOf(story));
    return deed ? Array.from({ length: weight }, () => deed) : [];
  });
  return oneOf(story, possible);
}

/** Nothing fails any more, and staff do what the cards ask for. @returns undefined once nothing is left to do. */
export const nextToFinish = (story: Story): Deed | undefined =>
  oneOf(story, [...successes(story), ...instructions(story)]);
