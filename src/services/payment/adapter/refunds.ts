/** Partial refunds. Only the idempotency key guards one at the provider, so its key changes only after a stored rejection. */
import { Problem } from '../../../platform/http/problem.ts';
import { KEY_REUSED } from '../../compensate.ts';
import type { ChargeRef, Payments, Refund } from '../payments.ts';
import { disputeAdvice, PAYMENT_PROBLEMS } from '../problems.ts';
import { alert } from './alerts.ts';
import type { Context } from './context.ts';
import { isDisputed } from './money.ts';
import { findPayment, isCreated, markCompensated, StaleRow } from './payment-rows.ts';
import type { CreatedRow, PaymentRow } from './payment-rows.ts';
import { isOldFault, Limited, unknownOutcome } from './provider-errors.ts';
import { Rejected } from './provider.ts';
import type { NewRefund, ProviderRefund } from './provider.ts';
import type { Recovery } from './recovery.ts';
import {
  findRefund,
  refundsOf,
  rejectRefund,
  reserveRefund,
  storeRefunds,
  useNextRefundKey,
} from './refund-rows.ts';
import type { RefundRow } from './refund-rows.ts';
import { isUnsettled, retrieve } from './transitions.ts';

/** The provider may forget a key after 24 hours. */
const RESEND_SECONDS = 23 * 3_600;

type RefundRequest = ChargeRef & { readonly amount: number };

export async function refund(
  context: Context,
  recovery: Recovery,
  key: string,
  request: RefundRequest,
): ReturnType<Payments['refund']> {
  const { pool } = context;
  const before = requireSame(await findRefund(pool, key), request);
  if (before?.status === 'failed') throw failed(before);
  const row = await currentPayment(context, recovery, request);
  const isPaid = row !== undefined && isCreated(row) && ['paid', 'refunded'].includes(row.state);
  // Adopts this refund if an earlier attempt made it, and counts the refunds that others made.
  if (isPaid) await syncRefunds(context, row);
  await reserveRefund(pool, key, request);
  let stored = await storedRefund(context, key, request);
  if (stored.status === 'sending') {
    if (!isPaid) throw new StaleRow();
    await send(context, row, stored);
    stored = await storedRefund(context, key, request);
  }
  if (stored.status === 'failed') throw failed(stored);
  const isFirst = stored.status === 'succeeded' && before?.status !== 'succeeded';
  return { refund: toRefund(stored), isFirst };
}

/** The payment's row, after making sure that it is neither lost nor out of date. */
export async function currentPayment(
  context: Context,
  recovery: Recovery,
  ref: ChargeRef,
): Promise<PaymentRow | undefined> {
  let row = await findPayment(context.pool, ref);
  if (row === undefined || (!isCreated(row) && isUnsettled(row))) {
    await recovery.adoptLost();
    row = await findPayment(context.pool, ref);
  }
  if (row === undefined || !isCreated(row) || !isUnsettled(row)) return row;
  return (await retrieve(context, row)).row;
}

async function send(context: Context, row: CreatedRow, stored: RefundRow): Promise<void> {
  const { refundKey, orderId, amount, attempt, ageSeconds } = stored;
  if (ageSeconds >= RESEND_SECONDS) {
    const detail = `The outcome of this refund is still unknown after 23 hours. Check ${row.paymentId} at the provider.`;
    throw new Problem(PAYMENT_PROBLEMS['refund-needs-operator'], { detail });
  }
  const request = { refundKey, orderId, amount, currency: row.currency };
  const key = attempt === 0 ? refundKey : `${refundKey} ${attempt}`;
  const error = await sendRefund(context, row, key, request);
  if (isOldFault(error)) {
    await useNextRefundKey(context.pool, stored);
    throw new StaleRow();
  }
  if (error instanceof Rejected) await rejectRefund(context.pool, refundKey, error.code);
  else if (error !== undefined) unknownOutcome(error);
}

/**
 * Sends a refund and stores it, unless the payment is disputed.
 *
 * @returns the error, unless the refund turns out to exist despite it.
 */
export async function sendRefund(
  context: Context,
  row: CreatedRow,
  key: string,
  request: NewRefund,
): Promise<unknown> {
  const { refundKey, amount } = request;
  if (await isDisputed(context, row)) return new Rejected('charge_disputed');
  const [sent] = await Promise.allSettled([context.provider.refund(row.paymentId, key, request)]);
  if (sent.status === 'fulfilled') {
    const made = sent.value;
    if (made.amount !== amount)
      return new Error(`Refund ${made.id} is of ${made.amount}, not ${amount}.`);
    await store(context, row, [{ ...made, refundKey }]);
    return undefined;
  }
  if (sent.reason instanceof Limited) return sent.reason;
  const refunds = await syncRefunds(context, row);
  const exists = refunds.some((one) => one.refundKey === refundKey && one.refundId !== null);
  return exists ? undefined : (sent.reason ?? new Error('The refund call failed.'));
}

/** Updates a paid payment's refund rows from the provider. */
export async function syncRefunds(
  context: Context,
  row: CreatedRow,
): Promise<readonly RefundRow[]> {
  await store(context, row, await context.provider.refunds(row.paymentId).catch(unknownOutcome));
  const refunds = await refundsOf(context.pool, row.chargeKey);
  if (row.isCompensated || !refunds.some(({ kind }) => kind === 'compensation')) return refunds;
  // A restore has lost `is_compensated`, or another call has just set it.
  await markCompensated(context.pool, row, null);
  throw new StaleRow();
}

async function store(
  { pool, logger }: Context,
  row: CreatedRow,
  refunds: readonly ProviderRefund[],
): Promise<void> {
  if (refunds.length === 0) return;
  for (const { before, after } of await storeRefunds(pool, row, refunds)) {
    const { id: refundId, amount, status, failureCode } = after;
    const facts = { orderId: row.orderId, paymentId: row.paymentId, refundId, amount, failureCode };
    if (status === 'failed' && before !== 'failed') alert(logger, 'refund-failed', facts);
    if (status !== 'failed' && before === 'failed') alert(logger, 'unexpected-refund', facts);
  }
}

async function storedRefund(
  { pool }: Context,
  key: string,
  request: RefundRequest,
): Promise<RefundRow> {
  const stored = requireSame(await findRefund(pool, key), request);
  if (stored === undefined) throw new StaleRow();
  return stored;
}

function requireSame(row: RefundRow | undefined, request: RefundRequest): RefundRow | undefined {
  const fields = ['chargeKey', 'orderId', 'amount'] as const;
  if (row === undefined || fields.every((field) => row[field] === request[field])) return row;
  throw new Problem(KEY_REUSED);
}

function failed({ failureCode }: RefundRow): Problem {
  const detail = disputeAdvice(failureCode);
  return new Problem(PAYMENT_PROBLEMS['refund-failed'], {
    ...(detail !== undefined && { detail }),
    fields: { failureCode: failureCode ?? undefined },
  });
}

export function toRefund({ refundKey, amount, status, failureCode }: RefundRow): Refund {
  return {
    refundKey,
    amount,
    status: status === 'sending' ? 'pending' : status,
    ...(failureCode !== null && { failureCode }),
  };
}
