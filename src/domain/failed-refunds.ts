/** What a confirmed order's failed refunds still owe its customer. resolve-covers.ts defines the terms. */
import { rulesOutRefunds } from './dispute.js';
import { dashboardRefundsFor, isLive, refundUnder, totalOf } from './money-facts.js';
import type { OrderFacts, OwnRefund, PaymentRecord } from './money-facts.js';
import type { Money, OtherRefund } from './order-money.js';

export type AnyRefund = OwnRefund | OtherRefund;

export interface FailedRefund {
  readonly refund: AnyRefund;
  /** What has not reached the customer, and nothing has replaced. */
  readonly amountOwed: number;
  /** The later refunds that have replaced a part of it or all, oldest first. */
  readonly replacedBy: readonly AnyRefund[];
}

/** A refund with its times. */
interface Attempt {
  readonly refund: AnyRefund;
  readonly createdMs: number;
  /** When the order learned of it. A read that shows both a failure and a dashboard refund gives them the same time. */
  readonly knownMs: number;
  /** When the order learned that it has failed, and how much the customer then lacked. */
  readonly failure?: { readonly knownMs: number; readonly amount: number };
}

interface Debt extends FailedRefund {
  readonly sinceMs: number;
  amountOwed: number;
  readonly replacedBy: AnyRefund[];
}

/**
 * The refunds that are requested after a failure replace it by their sum, the oldest failure first. A replacement that
 * fails too owes that money in its turn.
 *
 * @param refundIdOf gives the ID under which an operator pays a refund outside the provider.
 */
export function failedRefundsOf(
  order: OrderFacts,
  own: readonly OwnRefund[],
  record: PaymentRecord | null,
  money: Money,
  refundIdOf: (refund: AnyRefund) => string,
): readonly FailedRefund[] {
  // A cancelled order shows such money as `amountKept`.
  if (order.status !== 'confirmed' || [...own, ...money.others].every(isLive)) return [];
  const debts = debtsOf([
    ...own.map((one) => ofOwn(one, record, money)),
    ...money.others.filter(({ partOf }) => !partOf).map((one) => ofOther(one, own, record)),
  ]);
  for (const { refundId, amount, at } of order.settledRefunds ?? []) {
    // If the refund was replaced, the payment stands for the replacement that has failed since.
    const known = debts.filter(({ sinceMs }) => sinceMs <= Date.parse(at));
    repay([...debts.filter(({ refund }) => refundIdOf(refund) === refundId), ...known], amount);
  }
  const payable = rulesOutRefunds(money.dispute) ? 0 : money.remainder;
  repay(debts, debts.reduce((sum, { amountOwed }) => sum + amountOwed, 0) - payable);
  return debts;
}

function debtsOf(attempts: readonly Attempt[]): Debt[] {
  const debts: Debt[] = [];
  const oldestFirst = attempts.toSorted((one, other) => one.createdMs - other.createdMs);
  for (const { refund, knownMs, failure } of oldestFirst) {
    const known = debts.filter(({ sinceMs }) => sinceMs <= knownMs);
    for (const debt of repay(known, refund.amount)) debt.replacedBy.push(refund);
    if (failure)
      debts.push({ refund, sinceMs: failure.knownMs, amountOwed: failure.amount, replacedBy: [] });
  }
  return debts;
}

/** Takes an amount off the debts, in their order. @returns those that it has lowered. */
function repay(debts: readonly Debt[], amount: number): Debt[] {
  const lowered: Debt[] = [];
  let rest = amount;
  for (const debt of debts) {
    const part = Math.min(rest, debt.amountOwed);
    if (part <= 0) continue;
    debt.amountOwed -= part;
    rest -= part;
    lowered.push(debt);
  }
  return lowered;
}

function ofOwn(
  refund: OwnRefund,
  record: PaymentRecord | null,
  { matched, others }: Money,
): Attempt {
  const createdMs = refund.createdAt.getTime();
  const attempt = { refund, createdMs, knownMs: createdMs };
  const reported = matched.get(refund.id);
  // The provider may pay a refund although its call was rejected.
  if (isLive(refund) || (refund.state === 'refused' && reported && isLive(reported)))
    return attempt;
  const seenMs = reported && seenAtMs(record, `${reported.id}:failed`);
  const paid = totalOf(others.filter((one) => one.partOf === refund.id && isLive(one)));
  const knownMs = seenMs ?? refund.failedAt?.getTime() ?? createdMs;
  return { ...attempt, failure: { knownMs, amount: refund.amount - paid } };
}

function ofOther(
  refund: OtherRefund,
  own: readonly OwnRefund[],
  record: PaymentRecord | null,
): Attempt {
  const createdMs = Date.parse(refund.createdAt);
  const attempt = { refund, createdMs, knownMs: seenAtMs(record, refund.id) ?? createdMs };
  if (isLive(refund)) return attempt;
  // Someone may have made it in place of these, which still stand for their money.
  const unsent = own.filter(
    (one) =>
      dashboardRefundsFor(one, record).some(({ id }) => id === refund.id) &&
      unsentUntilMs(one, record) > createdMs,
  );
  const knownMs = seenAtMs(record, `${refund.id}:failed`) ?? createdMs;
  return { ...attempt, failure: { knownMs, amount: Math.max(0, refund.amount - totalOf(unsent)) } };
}

/** When an own refund reached the provider, was resolved or failed. Infinity if the order has seen none of that. */
function unsentUntilMs(
  { key, resolve, failedAt }: OwnRefund,
  record: PaymentRecord | null,
): number {
  const at = refundUnder(key, record?.view)?.createdAt ?? resolve?.at ?? failedAt;
  return at === undefined ? Infinity : new Date(at).getTime();
}

function seenAtMs(record: PaymentRecord | null, fact: string): number | undefined {
  const at = record?.seenAt[fact];
  return at === undefined ? undefined : Date.parse(at);
}
