/** What an order's failed refunds still owe its customer. resolve-covers.ts defines the terms. */
import { amountDisputed, rulesOutRefunds } from '../../dispute.ts';
import { totalOf } from '../../money.ts';
import { isLive } from '../../refund.ts';
import { partsOfDues } from '../allocation/held-resolves.ts';
import type { Money } from '../allocation/order-money.ts';
import { decidedPartOf } from '../facts/money-actions.ts';
import type { Part } from '../facts/money-actions.ts';
import { predatesAccount } from '../facts/older-data.ts';
import type { OrderFacts, OwnRefund, SettledRefund } from '../facts/order-facts.ts';
import type { PaymentRecord } from '../facts/payment-record.ts';
import { follows, ofOther, ofOwn } from './refund-attempts.ts';
import type { AnyRefund, Attempt, Failure } from './refund-attempts.ts';

export interface FailedRefund {
  readonly refund: AnyRefund;
  /** The ID that clients see. */
  readonly refundId: string;
  /** What has not reached the customer, and nothing has replaced. */
  readonly lacking: number;
  /** What is owed of that: no more than is left of the charge, less a dispute. */
  readonly left: number;
  /** What a new refund may pay of that: nothing while a dispute rules out refunds. */
  readonly amountOwed: number;
  /** What a dispute has returned of it. */
  readonly disputed: number;
  /** The later refunds that have taken over a part of it or all. */
  readonly replacedBy: readonly Part[];
  readonly isWithdrawn: boolean;
  /** The later refunds of which nobody has said whether they are this money, each with what it could still pay. */
  readonly questions: readonly Part[];
}

export interface Owed extends Attempt {
  readonly refundId: string;
  readonly failure: Failure;
  amountOwed: number;
  readonly replacedBy: Part[];
}

/**
 * A failed refund stays owed until someone says what has paid it. $10 fails, and $15 is refunded later: the $10 is owed,
 * and the $15 is a question. With `replaces`, the new refund takes over the debt, and owes it if it fails in its turn.
 *
 * @param refundIdOf gives the ID that clients see.
 */
export function failedRefundsOf(
  order: OrderFacts,
  own: readonly OwnRefund[],
  record: PaymentRecord | null,
  money: Money,
  refundIdOf: (refund: AnyRefund) => string,
): readonly FailedRefund[] {
  if ([...own, ...money.others].every(isLive)) return [];
  // A withdrawn call was never owed, so it replaces nothing either, unless it has refunded all the same.
  const isVoid = ({ id, isWithdrawn }: OwnRefund): boolean =>
    isWithdrawn === true && !isLive(money.matched.get(id) ?? { status: 'failed' });
  const requested = own.filter((one) => !isVoid(one));
  const attempts = [
    ...requested.map((one) => ofOwn(one, record, money)),
    ...money.others
      .filter(({ partOf }) => !partOf)
      .map((one) => ofOther(one, order, requested, record, money)),
  ].sort((one, other) => one.atMs - other.atMs);
  const debts = attempts.flatMap(({ failure, ...attempt }): Owed | [] => {
    if (failure === undefined) return [];
    const refundId = refundIdOf(attempt.refund);
    return { ...attempt, refundId, failure, amountOwed: failure.amount, replacedBy: [] };
  });
  const isOld = ({ refund, knownMs }: Attempt): boolean =>
    predatesAccount(order, knownMs) && !replacedIdOf(refund);
  const isOldSettlement = ({ at }: SettledRefund): boolean =>
    predatesAccount(order, Date.parse(at));
  const settled = order.settledRefunds ?? [];
  replaceBySum(debts, attempts.filter(isOld), settled.filter(isOldSettlement));

  const actionsOn = ({ refundId }: Owed) =>
    (order.moneyActions ?? []).filter((one) => one.refundId === refundId);
  const isWithdrawn = (debt: Owed): boolean =>
    actionsOn(debt).some(({ action }) => action === 'withdraw');
  for (const debt of debts) {
    const named = [
      ...requested.filter(({ replaces }) => replaces === debt.refundId),
      ...actionsOn(debt)
        .flatMap(({ paidBy = [] }) => paidBy)
        .filter(({ id }) => !own.some((one) => one.id === id && isVoid(one))),
    ];
    for (const part of named) replace([debt], part);
    const outside = settled.filter(
      (one) => one.refundId === debt.refundId && !isOldSettlement(one),
    );
    repay([debt], isWithdrawn(debt) ? Infinity : totalOf(outside));
  }

  // $10 of $45 has failed, and $40 is refunded: $5 is owed. A cancelled order shows its debt as `amountKept`.
  const lacking = new Map(debts.map((debt) => [debt, debt.amountOwed]));
  const owed = debts.reduce((sum, { amountOwed }) => sum + amountOwed, 0);
  repay(debts, owed - (order.status === 'confirmed' ? money.remainder : 0));
  const disputed = repay(debts, unusedOfDispute(own, money));

  const heldParts = partsOfDues(money.dues);
  const unnamed = attempts
    .filter((one) => !isOld(one) && !replacedIdOf(one.refund))
    .filter(({ refund }) => !debts.some((debt) => debt.refund === refund && isWithdrawn(debt)))
    .map((one) => ({
      ...one,
      unheld: one.refund.amount - totalOf(heldParts.filter(({ id }) => id === one.refund.id)),
    }))
    .filter(({ unheld }) => unheld > 0);
  return debts.map((debt) => {
    const answered = actionsOn(debt).flatMap(({ paidBy = [], inAdditionTo = [] }) => [
      ...paidBy.map(({ id }) => id),
      ...inAdditionTo,
    ]);
    const questions = unnamed
      .filter((one) => follows(one, debt) && !answered.includes(one.refund.id))
      .map(({ refund: { id }, unheld }) => ({
        id,
        amount: Math.max(0, unheld - decidedPartOf(order.moneyActions, id)),
      }));
    const { refund, refundId, amountOwed: left, replacedBy } = debt;
    return {
      refund,
      refundId,
      lacking: lacking.get(debt) ?? 0,
      left,
      amountOwed: rulesOutRefunds(money.dispute) ? 0 : left,
      disputed: disputed.get(debt) ?? 0,
      replacedBy,
      isWithdrawn: isWithdrawn(debt),
      questions,
    };
  });
}

/** $10 has failed, and $3 is disputed: $7 is owed. If a resolve counts those $3 already, $10 is. */
function unusedOfDispute(own: readonly OwnRefund[], { dispute, covers, dues }: Money): number {
  return own
    .filter(isLive)
    .reduce(
      (rest, { id }) =>
        rest - (covers.refunds.get(id)?.disputed ?? dues.get(id)?.paidBy?.disputed ?? 0),
      amountDisputed(dispute),
    );
}

const replacedIdOf = (refund: AnyRefund): string | undefined =>
  'key' in refund ? refund.replaces : undefined;

/**
 * Stored refunds from before `accountSince` name no debt, and keep the count that they had: they replace the earlier
 * failures by their sum, the oldest first. After failures of $5 and $7, a refund of $6 leaves $6 of the $7 owed.
 */
function replaceBySum(
  debts: readonly Owed[],
  attempts: readonly Attempt[],
  settled: readonly SettledRefund[],
): void {
  const events = [...attempts, ...settled.map((one) => ({ ...one, atMs: Date.parse(one.at) }))];
  for (const event of events.sort((one, other) => one.atMs - other.atMs)) {
    const earlier = debts.filter(({ atMs }) => atMs <= event.atMs);
    if ('refund' in event) {
      replace(
        earlier.filter((debt) => follows(event, debt)),
        event.refund,
      );
      continue;
    }
    // If the $10 that it names was replaced, it stands for the replacement that has failed since.
    const named = earlier.filter(({ refundId }) => refundId === event.refundId);
    const failed = earlier.filter(({ failure }) => failure.knownMs <= event.atMs);
    repay([...named, ...failed], event.amount);
  }
}

function replace(debts: readonly Owed[], { id, amount }: Part): void {
  for (const [debt, part] of repay(debts, amount)) debt.replacedBy.push({ id, amount: part });
}

/** Takes an amount off the debts, in their order. @returns those that it has lowered, and by how much. */
function repay(debts: readonly Owed[], amount: number): Map<Owed, number> {
  const lowered = new Map<Owed, number>();
  let rest = amount;
  for (const debt of debts) {
    const part = Math.min(rest, debt.amountOwed);
    if (part <= 0) continue;
    debt.amountOwed -= part;
    rest -= part;
    lowered.set(debt, part);
  }
  return lowered;
}
