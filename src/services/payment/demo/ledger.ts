import { randomBytes } from 'node:crypto';
import type pg from 'pg';
import { amountColumns } from '../../../platform/amount-columns.js';
import { Problem } from '../../../platform/http/problem.js';
import { participant } from '../../../saga/participant/index.js';
import { inTransaction } from '../../../saga/postgres/index.js';
import { KEY_REUSED } from '../../compensate.js';
import { SERVICE_PROBLEMS } from '../../problems.js';
import type { Charge, ChargeDetails, ChargeRequest, Payments } from '../payments.js';
import { PAYMENT_PROBLEMS } from '../problems.js';
import { approvalPath } from './approval.js';
import { insertDeferred, readCharge, readEntries, settle } from './tables.js';
import { storeRefund, withCharge } from './tables.js';
import type { Capture, StoredCharge } from './tables.js';

/** The demo's payment methods. It declines every method but these two. */
const GOOD_METHOD = 'pm_ok';
const PENDING_METHOD = 'pm_requires_action';

function declineCodeOf(paymentMethod: string | null): string {
  if (paymentMethod === PENDING_METHOD) return 'authentication_failed';
  return paymentMethod === 'pm_declined' ? 'generic_decline' : 'unknown_payment_method';
}

const charges = participant<{ readonly created_at: Date }>({
  effects: 'charges',
  appliedKind: 'charge',
  compensations: 'refunds',
  key: 'charge_key',
  owner: 'order_id',
  compensationKey: 'refund_key',
  columns: { ...amountColumns(0), currency: null },
});

/** Payments that move no real money. They exist only in the Postgres ledger. */
export function createDemoLedger(pool: pg.Pool): Payments {
  return {
    charge(key, request, capture) {
      const method = request.paymentMethod;
      const isHold = method === GOOD_METHOD && capture === 'manual';
      const charge = isHold || method === PENDING_METHOD ? chargeLater : chargeNow;
      return charge(pool, key, request, capture);
    },

    capture(key, ref) {
      const call = { key, request: { operation: 'capture', ...ref } };
      return withCharge(pool, ref.chargeKey, call, async (tx, stored) => {
        requireOrder(stored, ref.orderId);
        if (stored === undefined || stored.state === 'pending') {
          const detail = 'There is no hold to capture. Nothing was charged.';
          throw new Problem(PAYMENT_PROBLEMS['payment-declined'], { detail });
        }
        const charge = liveCharge(stored);
        if (stored.state === 'charged') return { charge, isFirst: false };
        if (!(await settle(tx, charge, 'charge'))) throw voided();
        return { charge, isFirst: true };
      });
    },

    compensate(key, { orderId, chargeKey }) {
      const call = { key, request: { operation: 'refund', orderId, chargeKey } };
      return withCharge(pool, chargeKey, call, async (tx, stored) => {
        requireOrder(stored, orderId);
        // A trigger reduces the refund to what remains.
        const { status, isFirst } = await charges.compensateOnce(tx, {
          ...call,
          owner: orderId,
          stepKey: chargeKey,
        });
        if (status === 'owner-mismatch') throw new Problem(SERVICE_PROBLEMS['order-mismatch']);
        if (stored?.state === 'charged' && remainderOf(stored) === 0) {
          return { outcome: 'already-refunded', isFirst: false };
        }
        return { outcome: status.replace('compensated', 'refunded'), isFirst };
      });
    },

    async refund(key, request) {
      const { orderId, chargeKey, amount } = request;
      const call = { key, request: { operation: 'partial-refund', ...request } };
      const { failureCode, isFirst } = await withCharge(pool, chargeKey, call, (tx, stored) => {
        requireOrder(stored, orderId);
        return storeRefund(tx, key, request, whyNotRefundable(stored, amount));
      });
      if (failureCode !== null) {
        throw new Problem(PAYMENT_PROBLEMS['refund-failed'], { fields: { failureCode } });
      }
      return { refund: { refundKey: key, amount, status: 'succeeded' }, isFirst };
    },

    async read(chargeKey) {
      const stored = await readCharge(pool, chargeKey);
      return stored && toDetails(stored);
    },

    entries: (orderId) => readEntries(pool, orderId),
  };
}

/** Charges or declines at once. */
async function chargeNow(
  pool: pg.Pool,
  key: string,
  request: ChargeRequest,
  capture: Capture,
): ReturnType<Payments['charge']> {
  const { orderId, amount, currency, paymentMethod } = request;
  const columns = { ...amountColumns(amount), currency };
  const call = { ...chargeCall(key, request, capture), owner: orderId, columns };
  const result = await inTransaction(pool, (tx) =>
    charges.applyOnce(tx, call, () => paymentMethod === GOOD_METHOD),
  );
  if (result.status === 'rejected') throw declined(paymentMethod);
  if (result.status !== 'done')
    throw result.status === 'voided' ? voided() : new Problem(KEY_REUSED);
  const charge = { chargeKey: key, orderId, amount, currency, createdAt: result.row.created_at };
  return { charge, isPending: false, isFirst: result.isFirst };
}

/** Places a hold, or starts a payment that waits for the customer. */
async function chargeLater(
  pool: pg.Pool,
  key: string,
  request: ChargeRequest,
  capture: Capture,
): ReturnType<Payments['charge']> {
  const needsApproval = request.paymentMethod === PENDING_METHOD;
  const call = chargeCall(key, request, capture);
  const { stored, isFirst } = await withCharge(pool, key, call, async (tx, earlier) => {
    if (earlier !== undefined) return { stored: earlier, isFirst: false };
    const token = needsApproval ? randomBytes(24).toString('base64url') : undefined;
    await insertDeferred(tx, key, request, capture, token);
    return { stored: await readCharge(tx, key), isFirst: !needsApproval };
  });
  if (stored === undefined) throw new Error(`The charge ${key} was not stored.`);
  return { charge: liveCharge(stored), isPending: stored.state === 'pending', isFirst };
}

const chargeCall = (key: string, request: ChargeRequest, capture: Capture) => ({
  key,
  request: { operation: capture === 'manual' ? 'authorize' : 'charge', ...request },
});

function requireOrder(stored: StoredCharge | undefined, orderId: string): void {
  if (stored === undefined || stored.orderId === orderId) return;
  throw new Problem(SERVICE_PROBLEMS['order-mismatch']);
}

/** @throws Problem if the charge was declined or compensated. */
function liveCharge(stored: StoredCharge): Charge {
  if (stored.state === 'declined') throw declined(stored.paymentMethod);
  if (stored.state === 'voided' || stored.state === 'refunded') throw voided();
  return toCharge(stored);
}

function whyNotRefundable(stored: StoredCharge | undefined, amount: number): string | null {
  if (stored?.state !== 'charged') return 'nothing_charged';
  return amount > remainderOf(stored) ? 'amount_too_large' : null;
}

const remainderOf = ({ amount, refunds }: StoredCharge): number =>
  refunds.reduce((rest, one) => (one.status === 'failed' ? rest : rest - one.amount), amount);

const voided = (): Problem => new Problem(PAYMENT_PROBLEMS['charge-voided']);

const declined = (paymentMethod: string | null): Problem =>
  new Problem(PAYMENT_PROBLEMS['payment-declined'], {
    fields: { declineCode: declineCodeOf(paymentMethod) },
  });

function toCharge({ chargeKey, orderId, amount, currency, createdAt }: StoredCharge): Charge {
  return { chargeKey, orderId, amount, currency, createdAt };
}

function toDetails(stored: StoredCharge): ChargeDetails {
  const { state, approvalToken, paymentMethod, refunds } = stored;
  const token = state === 'pending' ? approvalToken : null;
  return {
    ...toCharge(stored),
    state,
    ...(token !== null && { nextAction: { type: 'redirect', url: approvalPath(token) } }),
    ...(state === 'declined' && { declineCode: declineCodeOf(paymentMethod) }),
    ...(refunds.length > 0 && { refunds }),
  };
}
