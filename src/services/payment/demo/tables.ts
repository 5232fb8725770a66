/** The demo ledger's writes. migrations/payment describes the tables. */
import type pg from 'pg';
import { amountColumns } from '../../../platform/postgres/amount-columns.ts';
import { Problem } from '../../../platform/http/problem.ts';
import { participant } from '../../../saga/participant/index.ts';
import { prepared } from '../../../saga/internal/index.ts';
import { inTransaction } from '../../../saga/postgres/index.ts';
import { takeKey } from '../../compensate.ts';
import { SERVICE_PROBLEMS } from '../../problems.ts';
import type { Charge, ChargeRef, ChargeRequest, Dispute, ListedRefund } from '../payments.ts';
import { readCharge } from './reads.ts';
import type { Capture, StoredCharge } from './reads.ts';

export const charges = participant<{ readonly created_at: Date }>({
  effects: 'charges',
  appliedKind: 'charge',
  compensations: 'refunds',
  key: 'charge_key',
  owner: 'order_id',
  compensationKey: 'refund_key',
  columns: { ...amountColumns(0), currency: null },
});

interface RefundState {
  /** Null unless the refund has failed. */
  readonly failureCode: string | null;
  readonly pendingReason: string | null;
  /** This flag is stored as `is_outside`. */
  readonly isDashboardRefund?: boolean;
}

/**
 * Runs `work` in a transaction that holds the charge's lock.
 * Every process takes the key before the lock, so that two calls cannot deadlock.
 *
 * @param call is stored under its idempotency key.
 * @throws Problem `idempotency-key-reused`.
 */
export function withCharge<T>(
  pool: pg.Pool,
  chargeKey: string,
  call: { readonly key: string; readonly request: object } | undefined,
  work: (tx: pg.ClientBase, charge: StoredCharge | undefined) => Promise<T>,
): Promise<T> {
  return inTransaction(pool, async (tx) => {
    if (call !== undefined) await takeKey(tx, call.key, call.request);
    await tx.query(prepared('select lock_charge($1)', [chargeKey]));
    return work(tx, await readCharge(tx, chargeKey));
  });
}

export function requireOrder(stored: StoredCharge | undefined, orderId: string): void {
  if (stored === undefined || stored.orderId === orderId) return;
  throw new Problem(SERVICE_PROBLEMS['order-mismatch']);
}

/** @param approvalToken undefined if the customer has nothing to approve. */
export async function insertDeferred(
  tx: pg.ClientBase,
  chargeKey: string,
  { orderId, amount, currency, returnUrl }: ChargeRequest,
  capture: Capture,
  approvalToken: string | undefined,
): Promise<void> {
  await tx.query(
    `insert into deferred_charges (charge_key, order_id, amount_minor, currency, capture, approval_token, return_url)
     values ($1, $2, $3, $4, $5, $6, $7)`,
    [chargeKey, orderId, amount, currency, capture, approvalToken, returnUrl],
  );
}

export async function authorize(tx: pg.ClientBase, chargeKey: string): Promise<void> {
  const sql = 'update deferred_charges set authorized_at = clock_timestamp() where charge_key = $1';
  await tx.query(sql, [chargeKey]);
}

/** Ends a deferred charge. The caller holds the charge's lock. */
export async function settle(
  tx: pg.ClientBase,
  { chargeKey, orderId, amount, currency }: Charge,
  kind: 'charge' | 'refusal',
): Promise<void> {
  await tx.query(
    `insert into charges (charge_key, kind, order_id, amount_minor, amount_minor_64, currency)
     values ($1, $2, $3, $4, $5, $6)`,
    [chargeKey, kind, orderId, amountColumns(amount).amount_minor, amount, currency],
  );
}

/** Ends the wait of a pending payment. An approval authorizes or charges it. */
export async function settlePending(
  tx: pg.ClientBase,
  charge: StoredCharge,
  isApproved: boolean,
): Promise<void> {
  if (isApproved && charge.capture === 'manual') await authorize(tx, charge.chargeKey);
  else await settle(tx, charge, isApproved ? 'charge' : 'refusal');
}

/** Stores a refund, unless an earlier call has used its key. @returns whether it did. */
export async function storeRefund(
  tx: pg.ClientBase,
  key: string,
  { chargeKey, orderId, amount }: ChargeRef & { readonly amount: number },
  { failureCode, pendingReason, isDashboardRefund = false }: RefundState,
): Promise<boolean> {
  const { rowCount } = await tx.query(
    `insert into partial_refunds (refund_key, charge_key, order_id, amount_minor, failure_code, pending_reason, is_outside)
     values ($1, $2, $3, $4, $5, $6, $7) on conflict do nothing`,
    [key, chargeKey, orderId, amount, failureCode, pendingReason, isDashboardRefund],
  );
  return rowCount === 1;
}

export async function readRefund(tx: pg.ClientBase, key: string): Promise<RefundState> {
  const sql = `select failure_code as "failureCode", pending_reason as "pendingReason"
    from partial_refunds where refund_key = $1`;
  return (await tx.query<RefundState>(sql, [key])).rows[0] as RefundState;
}

/** @param reason null ends the wait. */
export async function setCompensationPending(
  tx: pg.ClientBase,
  chargeKey: string,
  reason: string | null,
): Promise<void> {
  const sql = `update refunds set pending_reason = $2 where charge_key = $1 and pending_reason is distinct from $2`;
  await tx.query(sql, [chargeKey, reason]);
}

/** Ends a pending refund, or fails one that has succeeded. @param failureCode null for a success. */
export async function endRefund(
  tx: pg.ClientBase,
  chargeKey: string,
  { id, refundKey, isCompensation }: ListedRefund,
  failureCode: string | null,
): Promise<void> {
  const end = `failure_code = $2, pending_reason = case when $2::text is not null then pending_reason end`;
  const sql = isCompensation
    ? `update refunds set ${end} where charge_key = $1`
    : `update partial_refunds set ${end}, failed_at = case when $2 is not null then now() end where refund_key = $1`;
  await tx.query(sql, [isCompensation ? chargeKey : (refundKey ?? id), failureCode]);
}

export async function storeDispute(
  tx: pg.ClientBase,
  chargeKey: string,
  { status, amount, reason }: Omit<Dispute, 'id'>,
): Promise<void> {
  await tx.query(
    `insert into disputes (charge_key, status, amount_minor, reason) values ($1, $2, $3, $4)
     on conflict (charge_key) do update set status = $2, amount_minor = $3, reason = $4`,
    [chargeKey, status, amount, reason],
  );
}
