/** Charges, authorizations and captures. The row is committed before the create, and the payment's id before the confirm. */
import { Problem } from '../../../platform/http/problem.ts';
import type { Charge, ChargeDetails, ChargeRef, Payments } from '../payments.ts';
import { PAYMENT_PROBLEMS } from '../problems.ts';
import type { Context } from './context.ts';
import { reportIfInvalid } from './health.ts';
import { readMoney, syncDispute } from './money.ts';
import { findPayment, isCreated, markPending, openPayment } from './payment-rows.ts';
import { savePayment, StaleRow } from './payment-rows.ts';
import type { CreatedRow, PaymentRow } from './payment-rows.ts';
import { isOldFault, unknownOutcome } from './provider-errors.ts';
import { KeySpent, Rejected } from './provider.ts';
import type { NewPayment } from './provider.ts';
import type { Recovery } from './recovery.ts';
import { currentPayment, syncRefunds, toRefund } from './refunds.ts';
import * as transitions from './transitions.ts';
import type { Observed } from './transitions.ts';

export async function charge(
  context: Context,
  recovery: Recovery,
  request: NewPayment,
): ReturnType<Payments['charge']> {
  let before = await open(context, request);
  if (!isCreated(before) && (await recovery.catchUpOn(request))) {
    before = await open(context, request);
  }
  if (isCreated(before) && before.state === 'paid') {
    return { charge: await report(context, before), isPending: false, isFirst: false };
  }
  let seen = isCreated(before)
    ? await transitions.retrieve(context, before)
    : await create(context, recovery, before, request);
  if (seen.payment.status === 'created')
    seen = await transitions.confirm(context, seen.row, request);
  // A late call, or whoever has the client secret, could still pay a declined payment.
  if (seen.payment.status === 'created' || seen.payment.status === 'declined') {
    seen = await transitions.cancel(context, seen.row);
  }
  const { row, isNew } = seen;
  const isFirst = row.state !== before.state;
  if (row.state === 'open') await markPending(context.pool, row);
  return { charge: await report(context, row, isNew), isPending: row.state === 'open', isFirst };
}

/**
 * One key of a client gets one payment. If a restore has lost its order of $45, a retry is a new order, and would
 * otherwise take another $45.
 *
 * @throws Problem if the charge is a duplicate, or was declined or compensated.
 */
async function open({ pool }: Context, request: NewPayment): Promise<PaymentRow> {
  const { firstOrderId, ...row } = await openPayment(pool, request);
  if (firstOrderId === null || isCreated(row) || row.isCompensated) return requireLive(row);
  if (row.state === 'open') await savePayment(pool, row, { state: 'declined' });
  throw new Problem(PAYMENT_PROBLEMS['duplicate-order'], { fields: { firstOrderId } });
}

/** A payment whose id is not saved is never confirmed, so a second create is harmless. */
async function create(
  context: Context,
  recovery: Recovery,
  row: PaymentRow,
  request: NewPayment,
): Promise<Observed> {
  const { pool, provider } = context;
  const key = `${row.chargeKey}:create:${row.attempt}`;
  const payment = await provider.create(request, key).catch(async (error: unknown) => {
    if (error instanceof Rejected) {
      await reportIfInvalid(context, row.orderId, error);
      throw declined(await savePayment(pool, row, { state: 'declined', declineCode: error.code }));
    }
    // Only a stored error advances the key, so that after a restore the same keys lead to the same payment.
    if (error instanceof KeySpent || isOldFault(error)) await transitions.useNextKey(context, row);
    if (isOldFault(error)) throw new StaleRow();
    return unknownOutcome(error);
  });
  transitions.requireMatch(row, payment);
  const saved = (await savePayment(pool, row, { paymentId: payment.id })) as CreatedRow;
  recovery.remember(payment.id);
  return transitions.observe(context, saved, payment);
}

export async function capture(
  context: Context,
  recovery: Recovery,
  ref: ChargeRef,
): ReturnType<Payments['capture']> {
  const found = await findPayment(context.pool, ref);
  const before =
    found?.state === 'authorized' ? found : await currentPayment(context, recovery, ref);
  if (before !== undefined) requireLive(before);
  if (before === undefined || !isCreated(before)) {
    const detail = 'There is no hold to capture. Nothing was charged.';
    throw new Problem(PAYMENT_PROBLEMS['payment-declined'], { detail });
  }
  let seen: Omit<Observed, 'payment'> = { row: before };
  if (before.state === 'authorized') seen = await transitions.capture(context, before);
  if (transitions.isUnsettled(seen.row)) seen = await transitions.cancel(context, seen.row);
  return { charge: await report(context, seen.row, seen.isNew), isFirst: before.state !== 'paid' };
}

export async function read(
  context: Context,
  recovery: Recovery,
  chargeKey: string,
): Promise<ChargeDetails | undefined> {
  let found = await findPayment(context.pool, { chargeKey });
  if (!found?.paymentId && (await recovery.catchUp())) {
    found = await findPayment(context.pool, { chargeKey });
  }
  if (found === undefined) return undefined;
  const seen =
    isCreated(found) && transitions.isUnsettled(found)
      ? await transitions.retrieve(context, found)
      : undefined;
  const row = seen?.row ?? found;
  // The row stays open until the charge's next call cancels the payment. This state makes the order send that call.
  const hasFailed = seen?.payment.status === 'declined' && !row.isCompensated;
  const state = hasFailed ? 'declined' : STATES[row.state];
  const isPaid = isCreated(row) && (state === 'charged' || state === 'refunded');
  if (isPaid) await Promise.all([syncRefunds(context, row), syncDispute(context, row)]);
  const { money, refunds: all } = await readMoney(context.pool, row);
  const refunds = (isPaid ? all : []).filter(({ kind }) => kind !== 'compensation').map(toRefund);
  const nextAction = state === 'pending' && !row.isCompensated && seen?.payment.nextAction;
  return {
    ...toCharge(row),
    state,
    ...(nextAction && { nextAction }),
    ...(state === 'declined' && row.declineCode !== null && { declineCode: row.declineCode }),
    ...(refunds.length > 0 && { refunds }),
    ...money,
  };
}

const STATES = {
  open: 'pending',
  authorized: 'authorized',
  paid: 'charged',
  refunded: 'refunded',
  declined: 'declined',
  voided: 'voided',
} as const;

/** A restore may have lost the compensation of a payment that was paid earlier. The provider's refunds reveal that. */
async function report(context: Context, row: CreatedRow, isNew = false): Promise<Charge> {
  if (requireLive(row).state === 'paid' && !isNew) await syncRefunds(context, row);
  return toCharge(row);
}

function requireLive(row: PaymentRow): PaymentRow {
  if (row.isCompensated) throw new Problem(PAYMENT_PROBLEMS['charge-voided']);
  if (row.state === 'declined') throw declined(row);
  return row;
}

const declined = ({ declineCode, paymentId }: PaymentRow): Problem =>
  new Problem(PAYMENT_PROBLEMS['payment-declined'], {
    fields: { declineCode: declineCode ?? undefined, paymentId: paymentId ?? undefined },
  });

function toCharge(row: PaymentRow): Charge {
  const { chargeKey, orderId, amount, currency, createdAt, paymentId } = row;
  return {
    chargeKey,
    orderId,
    amount,
    currency,
    createdAt,
    ...(paymentId !== null && { paymentId }),
  };
}
