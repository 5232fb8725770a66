/** The refunds that have reached the customer, each whole, and their later failures. */
import { totalOf } from '../../money.ts';
import type { ReportedRefund } from '../../payment-contract.ts';
import { paymentStepOf } from '../../payment-steps.ts';
import { isDashboardRefund, refundUnder } from '../../payment-view.ts';
import { isLive } from '../../refund.ts';
import { wasRefunded } from '../facts/older-data.ts';
import type { OrderFacts } from '../facts/order-facts.ts';
import { providerRefundsOf, seenAtMs } from '../facts/payment-record.ts';
import type { PaymentRecord } from '../facts/payment-record.ts';
import { earliest, msOf } from './movement.ts';
import type { Booked, EndedRefund } from './movement.ts';

/** A refund, as far as a call or a read has shown it. */
interface Known extends Pick<Booked, 'amount' | 'refundId' | 'callKey'> {
  readonly reported?: ReportedRefund;
  readonly paidMs?: number | undefined;
  readonly failedMs?: number | undefined;
}

export function refundMovements(
  order: OrderFacts,
  refunds: readonly EndedRefund[],
  record: PaymentRecord | null,
  amountCharged: number,
): Booked[] {
  const ofView = providerRefundsOf(record).map((reported): Known => {
    const own = refunds.find(({ key }) => key === reported.refundKey);
    const seen = {
      reported,
      amount: reported.amount,
      paidMs: seenAtMs(record, `${reported.id}:succeeded`),
      failedMs: isLive(reported) ? undefined : seenAtMs(record, `${reported.id}:failed`),
    };
    return own ? withCall(seen, own) : seen;
  });
  const unread = refunds
    .filter(({ key }) => !refundUnder(key, record?.view))
    .map((own) => withCall({ amount: own.amount }, own));
  const known = [...ofView, ...unread];
  const all = wasRefunded(order) ? withCompensation(known, order, record, amountCharged) : known;
  return all.flatMap(book);
}

function withCall(seen: Known, { id: refundId, key, paidAt, failedAt }: EndedRefund): Known {
  if (paidAt === undefined) return { ...seen, refundId };
  return {
    ...seen,
    refundId,
    callKey: key,
    paidMs: earliest(seen.paidMs, msOf(paidAt)),
    failedMs: earliest(seen.failedMs, msOf(failedAt)),
  };
}

/**
 * A compensation succeeds once the whole charge has gone back, so its end books all of that. If a later read shows that
 * the $45 were a dashboard refund of $7 and the call's own $38, both keep that date.
 */
function withCompensation(
  known: readonly Known[],
  order: OrderFacts,
  record: PaymentRecord | null,
  amountCharged: number,
): Known[] {
  const step = paymentStepOf(order);
  const endMs = msOf(step?.compensationEndedAt) ?? order.createdAt.getTime();
  const call = { paidMs: endMs, ...(step && { callKey: step.compensationKey }) };
  const standing = known.filter(({ failedMs = Infinity }) => failedMs > endMs);
  const own = standing.findLast(({ reported }) => reported?.isCompensation);
  const earlier = standing.filter(
    (one) => one !== own && Date.parse(one.reported?.createdAt ?? '') <= endMs,
  );
  // A refund that the same read shows as failed may have failed before the call, which has then replaced it.
  const hasNeverPaid = (one: Known): number => Number(!one.paidMs && one.failedMs !== undefined);
  const included: Known[] = own ? [own] : [];
  for (const one of earlier.toSorted((one, other) => hasNeverPaid(one) - hasNeverPaid(other)))
    if (totalOf([...included, one]) <= amountCharged) included.push(one);

  const dated = known.map((one): Known => {
    if (!included.includes(one)) return one;
    return { ...one, ...(one === own && call), paidMs: earliest(one.paidMs, endMs) };
  });
  if (record?.followsCompensation) return dated;
  return [...dated, { amount: amountCharged - totalOf(included), ...call }];
}

function book({ reported, amount, paidMs, failedMs, callKey, ...own }: Known): Booked[] {
  if (paidMs === undefined) return [];
  const ids = { ...(reported && { providerId: reported.id }), ...own };
  const refund: Booked = {
    atMs: paidMs,
    kind: 'refund',
    amount: -amount,
    origin: reported && isDashboardRefund(reported) ? 'provider' : 'api',
    ...ids,
    ...(reported && { providerAt: reported.createdAt }),
    ...(callKey !== undefined && { callKey }),
  };
  if (failedMs === undefined) return [refund];
  return [refund, { atMs: Math.max(paidMs, failedMs), kind: 'refund-failed', amount, ...ids }];
}
