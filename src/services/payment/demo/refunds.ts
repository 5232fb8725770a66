/** The demo ledger's compensations and partial refunds. */
import type pg from 'pg';
import { rulesOutRefunds } from '../../../domain/dispute.ts';
import { Problem } from '../../../platform/http/problem.ts';
import { SERVICE_PROBLEMS } from '../../problems.ts';
import type { ChargeRef, Payments, Refund } from '../payments.ts';
import { PAYMENT_PROBLEMS, providerUnavailable } from '../problems.ts';
import { METHODS } from './methods.ts';
import { readCharge } from './reads.ts';
import type { StoredCharge } from './reads.ts';
import { charges, readRefund, requireOrder, setCompensationPending } from './tables.ts';
import { storeRefund, withCharge } from './tables.ts';

export async function compensate(
  pool: pg.Pool,
  key: string,
  { orderId, chargeKey }: ChargeRef,
): ReturnType<Payments['compensate']> {
  const call = { key, request: { operation: 'refund', orderId, chargeKey } };
  const result = await withCharge(pool, chargeKey, call, async (tx, stored) => {
    requireOrder(stored, orderId);
    if (stored !== undefined) requireReversible(stored);
    // A trigger reduces the refund to what remains.
    const { status, isFirst } = await charges.compensateOnce(tx, {
      ...call,
      owner: orderId,
      stepKey: chargeKey,
    });
    if (status === 'owner-mismatch') throw new Problem(SERVICE_PROBLEMS['order-mismatch']);
    const outcome = status.replace('compensated', 'refunded');
    if (stored === undefined || stored.amountCharged === 0) return { outcome, isFirst };
    const hasRefunded = isFirst && remainderOf(stored) > 0;
    const pendingReason = hasRefunded ? pendingReasonOf(stored) : null;
    if (pendingReason !== null) await setCompensationPending(tx, chargeKey, pendingReason);
    // The problem is returned and not thrown, so that a pending refund commits.
    const problem = whyNotRefunded((await readCharge(tx, chargeKey)) ?? stored);
    if (problem !== undefined) return problem;
    if (!isFirst) await setCompensationPending(tx, chargeKey, null);
    return { outcome: hasRefunded ? outcome : 'already-refunded', isFirst: hasRefunded };
  });
  if (result instanceof Problem) throw result;
  return result;
}

export async function refund(
  pool: pg.Pool,
  key: string,
  request: ChargeRef & { readonly amount: number },
): ReturnType<Payments['refund']> {
  const { orderId, chargeKey, amount } = request;
  const call = { key, request: { operation: 'partial-refund', ...request } };
  const { failureCode, pendingReason, isNew } = await withCharge(
    pool,
    chargeKey,
    call,
    async (tx, stored) => {
      requireOrder(stored, orderId);
      const state = {
        failureCode: whyNotRefundable(stored, amount),
        pendingReason: pendingReasonOf(stored),
      };
      const isNew = await storeRefund(tx, key, request, state);
      return { ...(isNew ? state : await readRefund(tx, key)), isNew };
    },
  );
  if (failureCode !== null) {
    throw new Problem(PAYMENT_PROBLEMS['refund-failed'], { fields: { failureCode } });
  }
  const status = pendingReason === null ? 'succeeded' : 'pending';
  return { refund: { refundKey: key, amount, status }, isFirst: isNew && status === 'succeeded' };
}

/** A compensated charge can be refunded too, if the compensation's refund has failed. @returns a failure code. */
export function whyNotRefundable(stored: StoredCharge | undefined, amount: number): string | null {
  if (stored === undefined || stored.amountCharged === 0) return 'nothing_charged';
  if (stored.state === 'refunded' && remainderOf(stored) === 0) return 'nothing_charged';
  if (rulesOutRefunds(stored.dispute)) return 'charge_disputed';
  return amount > remainderOf(stored) ? 'amount_too_large' : null;
}

export const remainderOf = (stored: StoredCharge): number =>
  stored.amountCharged - totalOf(stored, 'succeeded') - totalOf(stored, 'pending');

const totalOf = ({ providerRefunds }: StoredCharge, status: Refund['status']): number =>
  providerRefunds.reduce((sum, one) => (one.status === status ? sum + one.amount : sum), 0);

/** Stripe's reason if the shop's balance is too low. */
const pendingReasonOf = (stored: StoredCharge | undefined): string | null =>
  stored?.paymentMethod === METHODS.slowRefunds ? 'insufficient_funds' : null;

function requireReversible(stored: StoredCharge): void {
  if (stored.state === 'pending' && stored.paymentMethod === METHODS.bankDebit) {
    const detail = 'The bank is still processing this payment, so it cannot be cancelled.';
    throw new Problem(PAYMENT_PROBLEMS['refund-needs-operator'], { detail });
  }
  if (remainderOf(stored) > 0 && rulesOutRefunds(stored.dispute)) {
    throw needsOperator(stored, 'charge_disputed');
  }
}

/** A compensation is done only when the succeeded refunds add up to the charge. */
function whyNotRefunded(stored: StoredCharge): Problem | undefined {
  const last = (status: Refund['status']) =>
    stored.providerRefunds.findLast((one) => one.status === status);
  if (remainderOf(stored) > 0)
    return needsOperator(stored, last('failed')?.failureCode ?? 'failed');
  const pendingReason = last('pending')?.pendingReason;
  if (!pendingReason) return undefined;
  const detail = `A refund is pending at the provider (${pendingReason}). Repeat the call with the same key.`;
  return providerUnavailable({ detail, fields: { pendingReason } });
}

const needsOperator = (stored: StoredCharge, failureCode: string): Problem =>
  new Problem(PAYMENT_PROBLEMS['refund-needs-operator'], {
    detail: `${remainderOf(stored)} of ${stored.amount} could not be refunded (${failureCode}).`,
    fields: { failureCode },
  });
