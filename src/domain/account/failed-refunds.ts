/** What an order's failed refunds still owe its customer. resolve-covers.ts defines the terms. */
import { rulesOutRefunds } from '../dispute.ts';
import { dashboardRefundsFor, isLive, refundUnder, totalOf } from './money-facts.ts';
import type { OrderFacts, OwnRefund, PaymentRecord, SettledRefund } from './money-facts.ts';
import type { Money, OtherRefund } from './order-money.ts';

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
  readonly atMs: number;
  /** When the order learned of it. A read that shows both a failure and a dashboard refund gives them the same time. */
  readonly knownMs: number;
  readonly failure?: Failure;
}

interface Failure {
  /** When the order learned of it. */
  readonly knownMs: number;
  /** What the customer then lacked. */
  readonly amount: number;
  /** The IDs of refunds that replace it although they came before the failure. */
  readonly rivals?: readonly string[];
}

interface Debt extends FailedRefund {
  readonly failure: Failure;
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
  if ([...own, ...money.others].every(isLive)) return [];
  const events = [
    ...own.map((one) => ofOwn(one, record, money)),
    ...money.others.filter(({ partOf }) => !partOf).map((one) => ofOther(one, own, record)),
    ...(order.settledRefunds ?? []).map((settled) => ({ settled, atMs: Date.parse(settled.at) })),
  ].sort((one, other) => one.atMs - other.atMs);

  const debts: Debt[] = [];
  for (const event of events) {
    if ('settled' in event) settle(event.settled, event.atMs);
    else addAttempt(event);
  }
  // A cancelled order shows its debt as `amountKept`.
  const isPayable = order.status === 'confirmed' && !rulesOutRefunds(money.dispute);
  const owed = debts.reduce((sum, { amountOwed }) => sum + amountOwed, 0);
  repay(debts, owed - (isPayable ? money.remainder : 0));
  return debts;

  function addAttempt({ refund, knownMs, failure }: Attempt): void {
    const replaced = debts.filter(
      (debt) => debt.failure.knownMs <= knownMs || debt.failure.rivals?.includes(refund.id),
    );
    for (const debt of repay(replaced, refund.amount)) debt.replacedBy.push(refund);
    if (failure) debts.push({ refund, failure, amountOwed: failure.amount, replacedBy: [] });
  }

  /** If the refund was replaced, the payment stands for the replacement that has failed since. */
  function settle({ refundId, amount }: SettledRefund, atMs: number): void {
    const named = debts.filter(({ refund }) => refundIdOf(refund) === refundId);
    repay([...named, ...debts.filter(({ failure }) => failure.knownMs <= atMs)], amount);
  }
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
  const attempt = { refund, atMs: createdMs, knownMs: createdMs };
  const reported = matched.get(refund.id);
  // The provider may pay a refund although its call was rejected.
  if (isLive(refund) || (refund.state === 'refused' && reported && isLive(reported)))
    return attempt;
  const seenMs = reported && seenAtMs(record, `${reported.id}:failed`);
  const paid = totalOf(others.filter((one) => one.partOf === refund.id && isLive(one)));
  const knownMs = seenMs ?? refund.failedAt?.getTime() ?? createdMs;
  // The provider rejects a refund whose money a dashboard refund has just taken.
  const rivals = refund.state === 'refused' ? dashboardRefundsFor(refund, record) : [];
  const failure = {
    knownMs,
    amount: refund.amount - paid,
    rivals: rivals.filter(isLive).map(({ id }) => id),
  };
  return { ...attempt, failure };
}

function ofOther(
  refund: OtherRefund,
  own: readonly OwnRefund[],
  record: PaymentRecord | null,
): Attempt {
  const createdMs = Date.parse(refund.createdAt);
  const attempt = { refund, atMs: createdMs, knownMs: seenAtMs(record, refund.id) ?? createdMs };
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
