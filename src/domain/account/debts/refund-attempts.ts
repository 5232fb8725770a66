/** Each refund of an order, own or not, with the times that say which may replace which. */
import { totalOf } from '../../money.ts';
import { refundUnder } from '../../payment-view.ts';
import { isLive } from '../../refund.ts';
import type { Allocation } from '../allocation/allocate.ts';
import type { OtherRefund } from '../allocation/matched-refunds.ts';
import { amountIn, decidedParts } from '../facts/money-actions.ts';
import { predatesAccount } from '../facts/older-data.ts';
import { dashboardRefundsFor } from '../facts/order-facts.ts';
import type { OwnRefund } from '../facts/order-facts.ts';
import { seenAtMs } from '../facts/payment-record.ts';
import type { PaymentRecord } from '../facts/payment-record.ts';

export type AnyRefund = OwnRefund | OtherRefund;

/** A refund with its times. */
export interface Attempt {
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
  /** The IDs of refunds that may be its money although they came before the failure. */
  readonly rivals?: readonly string[];
}

/** Whether a refund may have been meant to replace a failed one. Of two that have failed, only the newer can. */
export function follows(
  { refund, atMs, knownMs, failure }: Attempt,
  debt: Required<Attempt>,
): boolean {
  if (refund === debt.refund || (failure && atMs <= debt.atMs)) return false;
  return debt.failure.knownMs <= knownMs || debt.failure.rivals?.includes(refund.id) === true;
}

export function ofOwn({ record, matched, others }: Allocation, refund: OwnRefund): Attempt {
  const createdMs = refund.createdAt.getTime();
  const attempt = { refund, atMs: createdMs, knownMs: createdMs };
  const reported = matched.get(refund.id);
  // The provider may pay a refund although its call was rejected.
  if (isLive(refund) || (refund.state === 'refused' && reported && isLive(reported)))
    return attempt;
  const seenMs = reported && seenAtMs(record, `${reported.id}:failed`);
  const paid = totalOf(others.filter((one) => one.partOf === refund.id && isLive(one)));
  const knownMs = seenMs ?? refund.failedAt?.getTime() ?? createdMs;
  // The provider rejects a refund of $20 of $30 if a dashboard refund has just taken $20.
  const rivals = refund.state === 'refused' ? dashboardRefundsFor(refund, record) : [];
  const failure = {
    knownMs,
    amount: refund.amount - paid,
    rivals: rivals.filter(isLive).map(({ id }) => id),
  };
  return { ...attempt, failure };
}

export function ofOther(
  { order, record, covers }: Allocation,
  own: readonly OwnRefund[],
  refund: OtherRefund,
): Attempt {
  const createdMs = Date.parse(refund.createdAt);
  const attempt = { refund, atMs: createdMs, knownMs: seenAtMs(record, refund.id) ?? createdMs };
  if (isLive(refund)) return attempt;
  const knownMs = seenAtMs(record, `${refund.id}:failed`) ?? createdMs;
  // Of a failed $7, a resolve has taken $4. That resolve owes the $4 again, and `refund` is only the other $3.
  const hasPart = ({ id }: OwnRefund): boolean =>
    !predatesAccount(order, knownMs) &&
    covers.refunds.get(id)?.parts?.some((part) => part.id === refund.id) === true;
  // $10 is stuck, and a dashboard refund of $10 fails. The stuck one still stands for that money, so $10 is owed, not $20.
  const unsent = own.filter(
    (one) =>
      dashboardRefundsFor(one, record).some(({ id }) => id === refund.id) &&
      unsentUntilMs(one, record) > createdMs &&
      !hasPart(one),
  );
  const decided = amountIn(decidedParts(order.moneyActions), refund.id);
  const amount = Math.max(decided, refund.amount - totalOf(unsent));
  return { ...attempt, failure: { knownMs, amount } };
}

/** When an own refund reached the provider, was resolved or failed. Infinity if the order has seen none of that. */
function unsentUntilMs(
  { key, resolve, failedAt }: OwnRefund,
  record: PaymentRecord | null,
): number {
  const at = refundUnder(key, record?.view)?.createdAt ?? resolve?.at ?? failedAt;
  return at === undefined ? Infinity : new Date(at).getTime();
}
