import { randomBytes } from 'node:crypto';
import type pg from 'pg';
import { amountColumns } from '../../../platform/postgres/amount-columns.ts';
import { Problem } from '../../../platform/http/problem.ts';
import { inTransaction } from '../../../saga/postgres/index.ts';
import { KEY_REUSED } from '../../compensate.ts';
import type { Charge, ChargeDetails, ChargeRequest, Payments } from '../payments.ts';
import { PAYMENT_PROBLEMS } from '../problems.ts';
import { nextVersion } from '../view-version.ts';
import { approvalPath } from './approval.ts';
import { declineCodeOf, METHODS } from './methods.ts';
import { readChanges, readCharge, readEntries, readTotals } from './reads.ts';
import type { Capture, StoredCharge } from './reads.ts';
import { compensate, refund } from './refunds.ts';
import { charges, insertDeferred, authorize, requireOrder, settle, withCharge } from './tables.ts';

/** Payments that move no real money. They exist only in the Postgres ledger. */
export function createDemoLedger(pool: pg.Pool): Payments {
  return {
    charge(key, request, capture) {
      const method = request.paymentMethod;
      const isAuthorization = paysAtOnce(method) && capture === 'manual';
      const waits = method === METHODS.approval || method === METHODS.bankDebit;
      const charge = isAuthorization || waits ? chargeLater : chargeNow;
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
        await settle(tx, charge, 'charge');
        return { charge, isFirst: true };
      });
    },

    compensate: (key, ref) => compensate(pool, key, ref),
    refund: (key, request) => refund(pool, key, request),

    read: (chargeKey) =>
      withCharge(
        pool,
        chargeKey,
        undefined,
        async (tx, stored) => stored && toDetails(stored, await nextVersion(tx, chargeKey)),
      ),

    entries: (orderId) => readEntries(pool, orderId),
    changes: (cursor) => readChanges(pool, cursor),
    totals: (period, cursor) => readTotals(pool, period, cursor),
  };
}

const paysAtOnce = (method: string): boolean =>
  method === METHODS.good || method === METHODS.slowRefunds;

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
    charges.applyOnce(tx, call, () => paysAtOnce(paymentMethod)),
  );
  if (result.status === 'rejected') throw declined(paymentMethod);
  if (result.status !== 'done')
    throw result.status === 'voided' ? voided() : new Problem(KEY_REUSED);
  const charge = { chargeKey: key, orderId, amount, currency, createdAt: result.row.created_at };
  return { charge, isPending: false, isFirst: result.isFirst };
}

/** Authorizes, or starts a payment that waits for the customer or the bank. */
async function chargeLater(
  pool: pg.Pool,
  key: string,
  request: ChargeRequest,
  capture: Capture,
): ReturnType<Payments['charge']> {
  const needsApproval = request.paymentMethod === METHODS.approval;
  const isAuthorization = paysAtOnce(request.paymentMethod);
  const call = chargeCall(key, request, capture);
  const { stored, isFirst } = await withCharge(pool, key, call, async (tx, earlier) => {
    if (earlier !== undefined) return { stored: earlier, isFirst: false };
    const token = needsApproval ? randomBytes(24).toString('base64url') : undefined;
    await insertDeferred(tx, key, request, capture, token);
    if (isAuthorization) await authorize(tx, key);
    return { stored: await readCharge(tx, key), isFirst: isAuthorization };
  });
  if (stored === undefined) throw new Error(`The charge ${key} was not stored.`);
  return { charge: liveCharge(stored), isPending: stored.state === 'pending', isFirst };
}

// oxlint-disable-next-line no-unused-vars -- the description does not identify a charge
const chargeCall = (key: string, { description, ...request }: ChargeRequest, capture: Capture) => ({
  key,
  request: { operation: capture === 'manual' ? 'authorize' : 'charge', ...request },
});

/** @throws Problem if the charge was declined or compensated. */
function liveCharge(stored: StoredCharge): Charge {
  if (stored.state === 'declined') throw declined(stored.paymentMethod);
  const isRefunding = stored.providerRefunds.some(({ isCompensation }) => isCompensation);
  if (stored.state === 'voided' || stored.state === 'refunded' || isRefunding) throw voided();
  return toCharge(stored);
}

const voided = (): Problem => new Problem(PAYMENT_PROBLEMS['charge-voided']);

const declined = (paymentMethod: string | null): Problem =>
  new Problem(PAYMENT_PROBLEMS['payment-declined'], {
    fields: { declineCode: declineCodeOf(paymentMethod) },
  });

function toCharge({ chargeKey, orderId, amount, currency, createdAt }: StoredCharge): Charge {
  return { chargeKey, orderId, amount, currency, createdAt };
}

function toDetails(stored: StoredCharge, version: number): ChargeDetails {
  const { state, approvalToken, paymentMethod, refunds } = stored;
  const { amountCharged, providerRefunds, dispute } = stored;
  const token = state === 'pending' ? approvalToken : null;
  return {
    ...toCharge(stored),
    state,
    ...(token !== null && { nextAction: { type: 'redirect', url: approvalPath(token) } }),
    ...(state === 'declined' && { declineCode: declineCodeOf(paymentMethod) }),
    ...(refunds.length > 0 && { refunds }),
    version,
    amountCharged,
    providerRefunds,
    dispute,
  };
}
