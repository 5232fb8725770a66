/** Cancels, refunds or blocks a charge. `is_compensated` is committed before the provider is called. */
import { Problem } from '../../../platform/http/problem.ts';
import type { ChargeRef, Payments } from '../payments.ts';
import { disputeAdvice, PAYMENT_PROBLEMS, providerUnavailable } from '../problems.ts';
import type { Context } from './context.ts';
import { isCreated, markCompensated, savePayment, StaleRow } from './payment-rows.ts';
import type { CreatedRow } from './payment-rows.ts';
import { isStored, unknownOutcome } from './provider-errors.ts';
import { Rejected } from './provider.ts';
import type { Recovery } from './recovery.ts';
import { compensationRefundKey, refundsOf, totalOf } from './refund-rows.ts';
import type { RefundRow } from './refund-rows.ts';
import { sendRefund, syncRefunds } from './refunds.ts';
import { cancel, isUnsettled, useNextKey } from './transitions.ts';

export async function compensate(
  context: Context,
  recovery: Recovery,
  key: string,
  ref: ChargeRef,
): ReturnType<Payments['compensate']> {
  const { pool } = context;
  let before = await markCompensated(pool, ref, key);
  if (!isCreated(before) && isUnsettled(before)) {
    // Without an id nothing was confirmed, unless a restore has lost the id.
    await recovery.adoptLost();
    before = await markCompensated(pool, ref, key);
  }
  if (!isCreated(before)) {
    if (isUnsettled(before)) await savePayment(pool, before, { state: 'voided' });
    return { outcome: 'voided', isFirst: isUnsettled(before) };
  }
  const { paymentId } = before;
  const row = isUnsettled(before) ? (await cancel(context, before)).row : before;
  if (row.state === 'voided' || row.state === 'declined') {
    return { outcome: 'voided', paymentId, isFirst: isUnsettled(before) };
  }
  const refunds = await refundRemainder(context, row);
  if (row.state === 'refunded') return { outcome: 'already-refunded', paymentId, isFirst: false };
  await savePayment(pool, row, { state: 'refunded' });
  const wasRefunded = totalOf(refunds.filter(({ kind }) => kind === 'partial')) >= row.amount;
  const outcome = wasRefunded ? 'already-refunded' : 'refunded';
  return { outcome, paymentId, isFirst: refunds.some(isOwn) };
}

const isOwn = ({ kind }: RefundRow): boolean => kind === 'compensation';

/** Returns only when the succeeded refunds add up to the charge. The provider never gets a second refund to make. */
async function refundRemainder(context: Context, row: CreatedRow): Promise<readonly RefundRow[]> {
  let refunds = await syncRefunds(context, row);
  if (totalOf(refunds) < row.amount && !refunds.some(isOwn) && row.state !== 'refunded') {
    await send(context, row, row.amount - totalOf(refunds));
    refunds = await refundsOf(context.pool, row.chargeKey);
  }
  if (totalOf(refunds.filter(({ status }) => status === 'succeeded')) >= row.amount) return refunds;
  if (totalOf(refunds) < row.amount) {
    const failure = refunds.findLast(({ status }) => status === 'failed');
    throw needsOperator(row, row.amount - totalOf(refunds), failure?.failureCode ?? 'failed');
  }
  const pendingReason =
    refunds.findLast((one) => one.pendingReason !== null)?.pendingReason ?? undefined;
  const why = pendingReason === undefined ? '' : ` (${pendingReason})`;
  const detail = `A refund is pending at the provider${why}. Repeat the call with the same key.`;
  throw providerUnavailable({ detail, fields: { pendingReason } });
}

/** The remainder fits into the charge only once, so unlike a partial refund this one may change its key. */
async function send(context: Context, row: CreatedRow, amount: number): Promise<void> {
  const { chargeKey, orderId, currency, attempt } = row;
  const request = { refundKey: compensationRefundKey(chargeKey), orderId, amount, currency };
  const key = `${chargeKey}:compensate:${amount}:${attempt}`;
  const error = await sendRefund(context, row, key, request);
  if (error === undefined) return;
  if (isStored(error)) await useNextKey(context, row);
  if (!(error instanceof Rejected)) unknownOutcome(error);
  const remainder = row.amount - totalOf(await refundsOf(context.pool, chargeKey));
  // If the remainder has changed, somebody else made a refund at the same moment.
  throw remainder === amount ? needsOperator(row, amount, error.code) : new StaleRow();
}

function needsOperator(row: CreatedRow, remainder: number, failureCode: string): Problem {
  const { paymentId, amount } = row;
  const advice = disputeAdvice(failureCode) ?? `Check ${paymentId} at the provider.`;
  return new Problem(PAYMENT_PROBLEMS['refund-needs-operator'], {
    detail: `${remainder} of ${amount} could not be refunded (${failureCode}). ${advice}`,
    fields: { paymentId, failureCode },
  });
}
