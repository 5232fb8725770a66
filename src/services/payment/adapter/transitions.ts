/** Changes a payment's state at the provider, and saves the result. */
import { providerUnavailable } from '../problems.ts';
import type { Context } from './context.ts';
import { reportIfInvalid } from './health.ts';
import { savePayment } from './payment-rows.ts';
import type { CreatedRow, PaymentRow } from './payment-rows.ts';
import { isStored, Limited, unknownOutcome, Unreadable } from './provider-errors.ts';
import { Rejected } from './provider.ts';
import type { NewPayment, ProviderPayment } from './provider.ts';

/** A row, and the provider's payment that it was last updated from. */
export interface Observed {
  readonly row: CreatedRow;
  readonly payment: ProviderPayment;
  /** Whether the provider has just made the change. Otherwise it may be old, and have been compensated since. */
  readonly isNew?: boolean;
}

/** Whether the payment can still change at the provider. */
export const isUnsettled = ({ state }: PaymentRow): boolean =>
  state === 'open' || state === 'authorized';

/** @param rejection why the provider has just rejected a call for this payment. */
export async function observe(
  { pool }: Context,
  row: CreatedRow,
  payment: ProviderPayment,
  rejection?: string,
): Promise<Observed> {
  requireMatch(row, payment);
  const { status } = payment;
  const unpaid = row.isCompensated ? 'voided' : 'declined';
  const undecided = status === 'created' || status === 'pending' || status === 'declined';
  const state = undecided ? row.state : status === 'canceled' ? unpaid : status;
  // The decline code is saved before the cancel, which erases it at the provider.
  const code =
    status === 'paid' || status === 'pending' ? null : (payment.declineCode ?? rejection);
  const declineCode = row.declineCode ?? code ?? null;
  if (state === row.state && declineCode === row.declineCode) return { row, payment };
  return { row: await savePayment(pool, row, { state, declineCode }), payment };
}

export function requireMatch(row: PaymentRow, payment: ProviderPayment): void {
  const { id, amount, currency } = payment;
  if (id === (row.paymentId ?? id) && amount === row.amount && currency === row.currency) return;
  const expected = `${row.paymentId ?? 'a payment'} of ${row.amount} ${row.currency ?? ''}`;
  const message = `Expected ${expected}, but the provider has ${id} of ${amount} ${currency}.`;
  const isPartial = payment.status === 'paid' && id === row.paymentId;
  const charged = isPartial ? { amountCharged: amount, currency } : undefined;
  unknownOutcome(new Unreadable('payment_unreadable', message, charged));
}

export async function retrieve(context: Context, row: CreatedRow): Promise<Observed> {
  const payment = await context.provider.retrieve(row.paymentId).catch(unknownOutcome);
  return observe(context, row, payment);
}

/** If the provider rejects it, the payment stays `created` or is `declined`. */
export function confirm(context: Context, row: CreatedRow, request: NewPayment): Promise<Observed> {
  const call = (key: string) => context.provider.confirm(row.paymentId, key, request);
  return move(context, row, 'confirm', call, ({ status }, error) => {
    return status !== 'created' || error instanceof Rejected;
  });
}

/** If the provider rejects it, the payment may stay `authorized`. It also rejects one while an earlier capture is pending. */
export function capture(context: Context, row: CreatedRow): Promise<Observed> {
  const call = (key: string) => context.provider.capture(row.paymentId, key);
  return move(context, row, 'capture', call, ({ status }, error) => {
    if (status === 'pending') return false;
    return status === 'paid' || status === 'canceled' || error instanceof Rejected;
  });
}

/** Ends with `canceled`, the only proof that the payment will never be paid, or with `paid` if the cancel came too late. */
export function cancel(context: Context, row: CreatedRow): Promise<Observed> {
  const call = (key: string) => context.provider.cancel(row.paymentId, key);
  return move(context, row, 'cancel', call, ({ status }) => {
    return status === 'canceled' || status === 'paid';
  });
}

/** After any error but a limit it reads the payment's state, because the call may have taken effect or lost a race. */
async function move(
  context: Context,
  read: CreatedRow,
  operation: string,
  call: (key: string) => Promise<ProviderPayment>,
  isDecided: (payment: ProviderPayment, error: unknown) => boolean,
): Promise<Observed> {
  // With the row's time in the key, a row that was lost and inserted again gets no stale response.
  const key = `${read.chargeKey}:${operation}:${read.createdAt.getTime()}:${read.attempt}`;
  let error: unknown;
  const payment = await call(key).catch((thrown: unknown) => {
    if (thrown instanceof Limited) unknownOutcome(thrown);
    error = thrown;
    // A 429 would tell the caller that nothing has happened.
    return context.provider
      .retrieve(read.paymentId)
      .catch((cause: unknown) => unknownOutcome(cause instanceof Limited ? thrown : cause));
  });
  const isDeclined = error instanceof Rejected && operation !== 'cancel';
  const { row } = await observe(
    context,
    read,
    payment,
    isDeclined ? (error as Rejected).code : undefined,
  );
  if (isDeclined && (payment.status === 'created' || payment.status === 'declined')) {
    await reportIfInvalid(context, row.orderId, error);
  }
  if (isDecided(payment, error)) return { row, payment, isNew: error === undefined };
  if (error === undefined || isStored(error)) await useNextKey(context, row);
  const detail = `The payment is still ${payment.status} after the ${operation}. Repeat the call with the same key.`;
  throw providerUnavailable({ detail, cause: error });
}

/**
 * Advances the provider's key. Use it only for calls that the payment's state guards. The caller's retry, after its
 * pause, uses the new key.
 */
export async function useNextKey({ pool }: Context, row: PaymentRow): Promise<void> {
  await savePayment(pool, row, { attempt: row.attempt + 1 });
}
