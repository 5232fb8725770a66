/** What an order's failed refunds still owe its customer. */
import { amountDisputed } from '../../dispute.ts';
import { totalOf } from '../../money.ts';
import { isLive } from '../../refund.ts';
import type { Allocation } from '../allocation/allocate.ts';
import type { Money } from '../allocation/order-money.ts';
import { amountIn, decidedParts } from '../facts/money-actions.ts';
import type { Part } from '../facts/money-actions.ts';
import { paymentsBySum, predatesAccount } from '../facts/older-data.ts';
import { actionsOn, settlementsOf } from '../facts/order-facts.ts';
import type { OwnRefund, SettledRefund } from '../facts/order-facts.ts';
import { follows, ofOther, ofOwn } from './refund-attempts.ts';
import type { AnyRefund, Attempt } from './refund-attempts.ts';

/** Only `failedRefundsOf` changes one. */
export interface FailedRefund extends Required<Attempt> {
  /** The ID that clients see. */
  readonly refundId: string;
  readonly isWithdrawn: boolean;
  /** What has not reached the customer, and nothing has replaced. */
  lacking: number;
  /** What is owed of that: no more than is left of the charge, less a dispute. */
  left: number;
  /** What a dispute has returned of it. */
  disputed: number;
  /** The later refunds that have taken over a part of it or all. */
  readonly replacedBy: Part[];
  /** The later refunds of which nobody has said whether they are this money, each with what it could still pay. */
  questions: readonly Part[];
}

/**
 * A failed refund stays owed until someone says what has paid it. $10 fails, and $15 is refunded later: the $10 is owed,
 * and the $15 is a question. With `replaces`, the new refund takes over the debt, and owes it if it fails in its turn.
 *
 * @param refundIdOf gives the ID that clients see.
 */
export function failedRefundsOf(
  allocation: Allocation,
  { remainder }: Money,
  refundIdOf: (refund: AnyRefund) => string,
): readonly FailedRefund[] {
  const { order, refunds: own, matched, others } = allocation;
  if ([...own, ...others].every(isLive)) return [];
  // A withdrawn call was never owed, so it replaces nothing either, unless it has refunded all the same.
  const isVoid = ({ id, isWithdrawn }: OwnRefund): boolean =>
    isWithdrawn === true && !isLive(matched.get(id) ?? { status: 'failed' });
  const requested = own.filter((one) => !isVoid(one));
  const attempts = [
    ...requested.map((one) => ofOwn(allocation, one)),
    ...others.filter(({ partOf }) => !partOf).map((one) => ofOther(allocation, requested, one)),
  ].sort((one, other) => one.atMs - other.atMs);
  const debts = attempts.flatMap(({ failure, ...attempt }): FailedRefund | [] => {
    if (failure === undefined) return [];
    const refundId = refundIdOf(attempt.refund);
    const isWithdrawn = actionsOn(order, refundId).some(({ action }) => action === 'withdraw');
    const amounts = { lacking: 0, left: failure.amount, disputed: 0 };
    return {
      ...attempt,
      failure,
      refundId,
      isWithdrawn,
      ...amounts,
      replacedBy: [],
      questions: [],
    };
  });

  const isOld = ({ refund, knownMs }: Attempt): boolean =>
    predatesAccount(order, knownMs) && !replacedIdOf(refund);
  const isOldSettlement = ({ at }: SettledRefund): boolean =>
    predatesAccount(order, Date.parse(at));
  const oldSettlements = (order.settledRefunds ?? []).filter(isOldSettlement);
  for (const { pays, amount, id } of paymentsBySum(
    debts,
    attempts.filter(isOld),
    oldSettlements,
    follows,
  ))
    repay(pays, amount, id);

  for (const debt of debts) {
    const named = [
      ...requested.filter(({ replaces }) => replaces === debt.refundId),
      ...decidedParts(actionsOn(order, debt.refundId)).filter(
        ({ id }) => !own.some((one) => one.id === id && isVoid(one)),
      ),
    ];
    for (const { id, amount } of named) repay([debt], amount, id);
    const outside = settlementsOf(order, debt.refundId).filter((one) => !isOldSettlement(one));
    repay([debt], debt.isWithdrawn ? Infinity : totalOf(outside));
    debt.lacking = debt.left;
  }

  // $10 of $45 has failed, and $40 is refunded: $5 is owed. A cancelled order shows its debt as `amountKept`.
  const owed = debts.reduce((sum, { left }) => sum + left, 0);
  repay(debts, owed - (order.status === 'confirmed' ? remainder : 0));
  for (const [debt, part] of repay(debts, unusedOfDispute(allocation))) debt.disputed = part;

  const unnamed = attempts
    .filter((one) => !isOld(one) && !replacedIdOf(one.refund))
    .filter(({ refund }) => !debts.some((debt) => debt.refund === refund && debt.isWithdrawn));
  for (const debt of debts) debt.questions = questionsOf(allocation, debt, unnamed);
  return debts;
}

/**
 * What a decision stores if these refunds have paid a failed one. $30 of $45 fails, and is repeated. Only $15 is `left`
 * then, but the repeat has paid all $30.
 */
export function partsOfDecision(
  { lacking, questions }: FailedRefund,
  paidBy: readonly string[],
): Part[] {
  const parts: Part[] = [];
  for (const { id, amount } of questions)
    if (paidBy.includes(id)) parts.push({ id, amount: Math.min(amount, lacking - totalOf(parts)) });
  return parts;
}

function questionsOf(
  { order, heldParts }: Allocation,
  debt: FailedRefund,
  unnamed: readonly Attempt[],
): Part[] {
  const answered = actionsOn(order, debt.refundId).flatMap(({ paidBy = [], inAdditionTo = [] }) => [
    ...paidBy.map(({ id }) => id),
    ...inAdditionTo,
  ]);
  const decided = decidedParts(order.moneyActions);
  return unnamed
    .filter((one) => follows(one, debt) && !answered.includes(one.refund.id))
    .flatMap(({ refund: { id, amount } }) => {
      const unheld = amount - amountIn(heldParts, id);
      return unheld > 0 ? { id, amount: Math.max(0, unheld - amountIn(decided, id)) } : [];
    });
}

/** $10 has failed, and $3 is disputed: $7 is owed. If a resolve counts those $3 already, $10 is. */
const unusedOfDispute = ({ refunds, dispute, covers, dues }: Allocation): number =>
  refunds
    .filter(isLive)
    .reduce(
      (rest, { id }) =>
        rest - (covers.refunds.get(id)?.disputed ?? dues.get(id)?.paidBy?.disputed ?? 0),
      amountDisputed(dispute),
    );

const replacedIdOf = (refund: AnyRefund): string | undefined =>
  'key' in refund ? refund.replaces : undefined;

/**
 * Takes an amount off the debts, in their order.
 *
 * @param id the refund that so replaces them, if it is one.
 * @returns those that it has lowered, and by how much.
 */
function repay(
  debts: readonly FailedRefund[],
  amount: number,
  id?: string,
): Map<FailedRefund, number> {
  const lowered = new Map<FailedRefund, number>();
  let rest = amount;
  for (const debt of debts) {
    const part = Math.min(rest, debt.left);
    if (part <= 0) continue;
    debt.left -= part;
    rest -= part;
    lowered.set(debt, part);
    if (id !== undefined) debt.replacedBy.push({ id, amount: part });
  }
  return lowered;
}
