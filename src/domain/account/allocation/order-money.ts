/**
 * Where an order's money is.
 * resolve-covers.ts defines the terms.
 */
import { amountDisputed } from '../../dispute.ts';
import { totalOf } from '../../money.ts';
import type { OrderDispute, ReportedRefund } from '../../payment-contract.ts';
import { refundUnder } from '../../payment-view.ts';
import { isLive } from '../../refund.ts';
import type { Part } from '../facts/money-actions.ts';
import { leftByOlderResolve } from '../facts/older-data.ts';
import { amountCapturedOf, asIfFinal, isEnded, wasRefunded } from '../facts/order-facts.ts';
import type { OrderFacts, OwnRefund } from '../facts/order-facts.ts';
import { isCompensationRejected, withRejection } from '../facts/outdated-view.ts';
import type { PaymentRecord } from '../facts/payment-record.ts';
import { termsOf } from '../facts/resolve-terms.ts';
import { duesOfRefunds, partsOfDues } from './held-resolves.ts';
import type { Due } from './held-resolves.ts';
import { coversOf, restOf, totalByOperator } from './resolve-covers.ts';
import type { Cover, Covers } from './resolve-covers.ts';

/** A refund that no own one accounts for. Its amount leaves out the parts that resolves have taken. */
export interface OtherRefund extends ReportedRefund {
  /** The id of the own refund that has released this part of its money. */
  readonly partOf?: string;
  /** An operator has paid it, and the provider does not know it. */
  readonly isOutside?: true;
}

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
  /** What can still be refunded, unless a dispute rules it out. */
  readonly remainder: number;
  /** What a compensated payment owes before the order's own refunds. SQL subtracts those to find `money-kept`. */
  readonly owed: number;
  readonly dispute: OrderDispute | null;
  /** Maps the id of an own refund to the provider's refund that is the same money. */
  readonly matched: ReadonlyMap<string, ReportedRefund>;
  /** The provider's other refunds, the compensation's included. */
  readonly others: readonly OtherRefund[];
  readonly covers: Covers;
  /** What is due of each held refund, by its id. */
  readonly dues: ReadonlyMap<string, Due>;
}

/** @param record null if the payment was never read. The order's own steps then say everything that is known. */
export function moneyOf(
  order: OrderFacts,
  refunds: readonly OwnRefund[],
  record: PaymentRecord | null,
): Money {
  const { amountMinor } = order.input;
  const covers = coversOf(order, refunds, record);
  const { matched, others } = matchRefunds(order, refunds, record, covers);
  const dispute = record?.view.dispute ?? null;

  const live = refunds.filter(isLive);
  const sharesOf = (one: OwnRefund): Shares =>
    sharesOfRefund(one, covers.refunds.get(one.id), matched.get(one.id));
  const totalIn = (share: Share): number =>
    live.reduce((sum, one) => sum + (sharesOf(one)[share] ?? 0), 0);
  const [ownPaid, byOperator] = [totalIn('paid'), totalIn('by operator')];
  // A dashboard refund of $4 counts by itself while it pays a hold of $10, so only $6 of that hold is pending.
  const dues = duesOfRefunds(order, refunds, record);
  const claimed = claimedParts(order, refunds, record, covers, dues);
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
  const facts = { dispute, matched, others, covers, dues };

  if (order.status === 'confirmed') {
    const amountRefunded = Math.min(amountMinor, ownPaid + byOperator + settled + othersPaid);
    const amountByOperator = Math.max(0, amountRefunded - ownPaid - othersPaid);
    const amountPending = ownPending + othersPending;
    const remainder = Math.max(
      0,
      amountMinor - amountRefunded - amountPending - totalIn('disputed') - unconfirmed,
    );
    return { ...NOTHING, ...facts, amountRefunded, amountByOperator, amountPending, remainder };
  }
  if (isRefundedSince(order, record))
    return { ...NOTHING, ...facts, amountRefunded: amountCapturedOf(order, record) ?? amountMinor };

  const balance = (record?.view.amountCharged ?? 0) - othersPaid - othersPending + totalOf(claimed);
  const unclaimed = others.map((one) => ({
    ...one,
    amount: one.amount - totalOf(claimed.filter(({ id }) => id === one.id && !one.partOf)),
  }));
  const due = record?.followsCompensation
    ? dueOf(order, record, balance, { covers, others: unclaimed })
    : 0;
  const owed = Math.max(0, due - settled - amountDisputed(dispute));
  const amountKept = order.status === 'cancelled' ? Math.max(0, owed - totalOf(live)) : 0;
  return {
    ...facts,
    amountRefunded: ownPaid + othersPaid,
    amountByOperator: 0,
    amountPending: ownPending + othersPending,
    amountSettled: settled + byOperator,
    amountKept,
    remainder: Math.max(0, amountKept - unconfirmed),
    owed,
  };
}

/**
 * The parts of dashboard refunds that pay a refund whose step is still stuck, and that count as refunds of their own
 * until it is resolved. One that is linked with another resolve counts for that.
 */
function claimedParts(
  order: OrderFacts,
  refunds: readonly OwnRefund[],
  record: PaymentRecord | null,
  covers: Covers,
  dues: Money['dues'],
): Part[] {
  const final = coversOf(order, refunds.map(asIfFinal), record);
  const ofResolves = [...final.refunds].flatMap(([id, { parts = [], isReleased }]) =>
    covers.refunds.has(id) || isReleased ? [] : parts,
  );
  const all = [...covers.refunds.values(), ...covers.settlements, covers.compensation];
  const isSeparate = ({ id }: Part): boolean =>
    record?.view.providerRefunds.some((one) => one.id === id) === true &&
    !all.some((one) => one?.linked?.id === id && !one.parts);
  return [...partsOfDues(dues), ...ofResolves].filter(isSeparate);
}

const NOTHING = {
  amountByOperator: 0,
  amountPending: 0,
  amountSettled: 0,
  amountKept: 0,
  remainder: 0,
  owed: 0,
};

/** Sorts the view's refunds by whether they are own ones. Each takes the result of its call, if that is newer. */
function matchRefunds(
  order: OrderFacts,
  refunds: readonly OwnRefund[],
  record: PaymentRecord | null,
  covers: Covers,
): Pick<Money, 'matched' | 'others'> {
  const matched = new Map<string, ReportedRefund>();
  for (const { id, key, state } of refunds) {
    const same = covers.refunds.get(id)?.linked ?? refundUnder(key, record?.view);
    if (same !== undefined)
      matched.set(id, withRejection(same, state === 'refused', record?.seenAt));
  }
  const taken = new Set(matched.values());
  const others = (record?.view.providerRefunds ?? [])
    .filter((one) => !taken.has(one) && !refunds.some(({ key }) => key === one.refundKey))
    .flatMap((one): ReportedRefund | [] => {
      const amount = restOf(one, covers.refunds.values());
      if (amount !== one.amount) return amount > 0 ? { ...one, amount } : [];
      if (record === null || !one.isCompensation) return one;
      if (one.status === 'pending' && isRefundedSince(order, record))
        return { ...one, status: 'succeeded', pendingReason: null };
      return withRejection(one, isCompensationRejected(order, one, record.view), record.seenAt);
    });
  const released = [...covers.refunds].flatMap(([id, cover]) => releasedBy(id, cover));
  return { matched, others: [...others, ...released] };
}

/** The money that has reached the customer for a resolve, although it is no longer that refund's. */
function releasedBy(
  partOf: string,
  { isReleased, parts = [], byOperator, resolve }: Cover,
): OtherRefund[] {
  if (!isReleased) return [];
  return [...parts, outsideRefund(byOperator, resolve?.at ?? '')]
    .filter(({ amount }) => amount > 0)
    .map((one) => ({ ...one, partOf }));
}

export const outsideRefund = (amount: number, createdAt: string): OtherRefund => ({
  id: 'outside',
  refundKey: null,
  isCompensation: false,
  isOutside: true,
  amount,
  status: 'succeeded',
  pendingReason: null,
  failureCode: null,
  createdAt,
});

/** Whether the compensation has refunded the payment since the view was read. */
const isRefundedSince = (order: OrderFacts, record: PaymentRecord | null): boolean =>
  !record?.followsCompensation && wasRefunded(order);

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
function dueOf(
  order: OrderFacts,
  record: PaymentRecord,
  balance: number,
  { covers: { compensation }, others }: Pick<Money, 'covers' | 'others'>,
): number {
  if (compensation === undefined) return balance;
  return termsOf(compensation.resolve)
    ? balance - compensation.byOperator
    : Math.min(balance, leftByOlderResolve(order, record, others));
}
