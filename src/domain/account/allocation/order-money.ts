/** The totals of an order's money. */
import { amountDisputed } from '../../dispute.ts';
import { totalOf } from '../../money.ts';
import type { OrderDispute, ReportedRefund } from '../../payment-contract.ts';
import { refundUnder } from '../../payment-view.ts';
import { isLive } from '../../refund.ts';
import { amountIn } from '../facts/money-actions.ts';
import type { Part } from '../facts/money-actions.ts';
import { leftByOlderResolve } from '../facts/older-data.ts';
import { amountCapturedOf, isEnded } from '../facts/order-facts.ts';
import type { OwnRefund } from '../facts/order-facts.ts';
import type { PaymentRecord } from '../facts/payment-record.ts';
import { termsOf } from '../facts/resolve-terms.ts';
import type { Allocation } from './allocate.ts';
import { isRefundedSince } from './matched-refunds.ts';
import { linkedIdsOf, totalByOperator } from './resolve-covers.ts';
import type { Cover } from './resolve-covers.ts';

export interface Money {
  /** What the provider has paid back, plus a confirmed order's refunds that an operator settled. */
  readonly amountRefunded: number;
  /** The part of a confirmed order's `amountRefunded` that the provider does not show. */
  readonly amountByOperator: number;
  readonly amountPending: number;
  /** What an operator has settled by other means for an order that is not confirmed. */
  readonly amountSettled: number;
  /** What the provider still has of a cancelled order, although nobody is returning it. */
  readonly amountKept: number;
  /** What is neither returned nor set aside for an open refund. */
  readonly remainder: number;
  /** The most that a new refund may have: the remainder, unless a dispute rules out refunds. */
  readonly refundable: number;
  /** What a compensated payment owes before the order's own refunds. SQL subtracts those to find `money-kept`. */
  readonly owed: number;
  readonly dispute: OrderDispute | null;
}

export function moneyOf(allocation: Allocation): Money {
  const { order, refunds, record, dispute, isDisputed, covers, matched, others } = allocation;
  const { amountMinor } = order.input;
  const live = refunds.filter(isLive);
  const sharesOf = (one: OwnRefund): Shares =>
    sharesOfRefund(one, covers.refunds.get(one.id), matched.get(one.id));
  const totalIn = (share: Share): number =>
    live.reduce((sum, one) => sum + (sharesOf(one)[share] ?? 0), 0);
  const [ownPaid, byOperator] = [totalIn('paid'), totalIn('by operator')];
  // A dashboard refund of $4 counts by itself while it pays a hold of $10, so only $6 of that hold is pending.
  const claimed = claimedParts(allocation);
  const ownPending = totalIn('pending') - totalOf(claimed);
  // The provider may pay a refund although its call was rejected, or an operator has taken it over.
  const isGivenUp = (one: OwnRefund): boolean =>
    one.state === 'refused' ||
    (one.state === 'resolved' && (!isLive(one) || sharesOf(one)['by operator'] === one.amount));
  const paidAnyway = totalOf(
    refunds.filter((one) => isGivenUp(one) && matched.get(one.id)?.status === 'succeeded'),
  );
  // The view may yet prove right about a rejected refund, so its amount is not refundable until the next read.
  const unconfirmed = totalOf(
    refunds.filter(
      ({ id, key, state }) =>
        state === 'refused' &&
        matched.get(id)?.status === 'failed' &&
        refundUnder(key, record?.view)?.status === 'succeeded',
    ),
  );
  const outside = totalOf(others.filter(({ isOutside }) => isOutside));
  const settled = totalByOperator(covers.settlements) + outside;
  const othersPaid =
    paidAnyway + totalOf(others.filter(({ status }) => status === 'succeeded')) - outside;
  const othersPending = totalOf(others.filter(({ status }) => status === 'pending'));
  const withRest = (amounts: Partial<Money>): Money => ({
    ...NOTHING,
    ...amounts,
    refundable: isDisputed ? 0 : (amounts.remainder ?? 0),
    dispute,
  });

  if (order.status === 'confirmed') {
    const amountRefunded = Math.min(amountMinor, ownPaid + byOperator + settled + othersPaid);
    const amountByOperator = Math.max(0, amountRefunded - ownPaid - othersPaid);
    const amountPending = ownPending + othersPending;
    const remainder = Math.max(
      0,
      amountMinor - amountRefunded - amountPending - totalIn('disputed') - unconfirmed,
    );
    return withRest({ amountRefunded, amountByOperator, amountPending, remainder });
  }
  if (isRefundedSince(order, record))
    return withRest({ amountRefunded: amountCapturedOf(order, record) ?? amountMinor });

  const balance = (record?.view.amountCharged ?? 0) - othersPaid - othersPending + totalOf(claimed);
  const due = record?.followsCompensation ? beyondResolve(allocation, record, balance, claimed) : 0;
  const owed = Math.max(0, due - settled - amountDisputed(dispute));
  const amountKept = order.status === 'cancelled' ? Math.max(0, owed - totalOf(live)) : 0;
  return withRest({
    amountRefunded: ownPaid + othersPaid,
    amountPending: ownPending + othersPending,
    amountSettled: settled + byOperator,
    amountKept,
    remainder: Math.max(0, amountKept - unconfirmed),
    owed,
  });
}

/**
 * The parts of dashboard refunds that pay a refund whose step is still stuck, and that count as refunds of their own
 * until it is resolved. One that is linked with another resolve counts for that.
 */
function claimedParts({ covers, finalCovers, heldParts, unused }: Allocation): Part[] {
  const ofResolves = [...finalCovers.refunds].flatMap(([id, { parts = [], isReleased }]) =>
    covers.refunds.has(id) || isReleased ? [] : parts,
  );
  const linkedIds = linkedIdsOf(covers);
  // After a restore, the view may lack a resolve's part.
  return [...heldParts, ...ofResolves].filter(
    ({ id }) => unused.has(id) && !linkedIds.includes(id),
  );
}

const NOTHING = {
  amountRefunded: 0,
  amountByOperator: 0,
  amountPending: 0,
  amountSettled: 0,
  amountKept: 0,
  remainder: 0,
  owed: 0,
};

/** Where the money of an own refund is, unless that has failed. */
type Share = 'paid' | 'pending' | 'by operator' | 'disputed';

type Shares = Partial<Record<Share, number>>;

function sharesOfRefund(
  own: OwnRefund,
  cover: Cover | undefined,
  reported: ReportedRefund | undefined,
): Shares {
  const { amount } = own;
  if (cover?.parts && !cover.isReleased) {
    const { parts, disputed = 0, byOperator } = cover;
    const paid = totalOf(parts.filter(({ status }) => status === 'succeeded'));
    return { paid, pending: totalOf(parts) - paid, disputed, 'by operator': byOperator };
  }
  // A refund that has released its money is about to fail, unless its own call has paid.
  if (cover?.isReleased && reported?.refundKey !== own.key) return {};
  if (cover?.byOperator) return { 'by operator': amount };
  if (cover?.dispute) return { disputed: amount };
  return reported?.status === 'succeeded' || (cover === undefined && isEnded(own))
    ? { paid: amount }
    : { pending: amount };
}

/** How much of the provider's balance is not covered by a resolve of the compensation. */
function beyondResolve(
  { order, covers: { compensation }, others }: Allocation,
  record: PaymentRecord,
  balance: number,
  claimed: readonly Part[],
): number {
  if (compensation === undefined) return balance;
  if (termsOf(compensation.resolve)) return balance - compensation.byOperator;
  const unclaimed = others.map((one) =>
    one.partOf ? one : { ...one, amount: one.amount - amountIn(claimed, one.id) },
  );
  return Math.min(balance, leftByOlderResolve(order, record, unclaimed));
}
