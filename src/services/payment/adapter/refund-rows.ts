/** The SQL for `provider_refunds`. Its migration describes the columns. */
import type pg from 'pg';
import { inTransaction } from '../../../saga/postgres/index.ts';
import type { Queryable } from '../../../util/queryable.ts';
import type { ChargeRef } from '../payments.ts';
import type { ProviderRefund } from './provider.ts';

export interface RefundRow extends ChargeRef {
  readonly refundKey: string;
  /** `outside` is the stored name for a dashboard refund. */
  readonly kind: 'partial' | 'compensation' | 'outside';
  readonly amount: number;
  readonly status: (typeof STATUSES)[number];
  readonly refundId: string | null;
  readonly failureCode: string | null;
  readonly pendingReason: string | null;
  /** Why a refund that had succeeded is open again. */
  readonly returnedReason: string | null;
  readonly attempt: number;
  readonly createdAt: Date;
  readonly ageSeconds: number;
}

/** A refund only moves forward through these, so a stale response changes nothing. */
const STATUSES = ['sending', 'pending', 'succeeded', 'failed'] as const;

const COLUMNS = `refund_key as "refundKey", charge_key as "chargeKey", order_id as "orderId", kind,
  amount_minor::float8 as amount, status, refund_id as "refundId", failure_code as "failureCode", attempt,
  case when status = 'pending' then pending_reason end as "pendingReason", coalesce(made_at, created_at) as "createdAt",
  case when status = 'succeeded' then returned_reason end as "returnedReason",
  extract(epoch from clock_timestamp() - created_at)::float8 as "ageSeconds"`;

/** Independent of the compensation's own key. It cannot collide with a caller's key, which has no spaces. */
export const compensationRefundKey = (chargeKey: string): string => `${chargeKey} compensation`;

export const totalOf = (refunds: readonly RefundRow[]): number =>
  refunds.reduce((sum, { status, amount }) => (status === 'failed' ? sum : sum + amount), 0);

export async function findRefund(db: Queryable, refundKey: string): Promise<RefundRow | undefined> {
  const sql = `select ${COLUMNS} from provider_refunds where refund_key = $1`;
  return (await db.query<RefundRow>(sql, [refundKey])).rows[0];
}

export async function refundsOf(db: Queryable, chargeKey: string): Promise<readonly RefundRow[]> {
  const sql = `select ${COLUMNS} from provider_refunds where charge_key = $1 order by created_at`;
  return (await db.query<RefundRow>(sql, [chargeKey])).rows;
}

interface Locked {
  readonly charged: number;
  readonly isCompensated: boolean;
}

/** Locks the payment's row until the transaction ends. */
async function lockPayment(tx: pg.ClientBase, chargeKey: string): Promise<Locked> {
  const { rows } = await tx.query<Locked>(
    `select (case when state in ('paid', 'refunded') then amount_minor else 0 end)::float8 as charged,
       is_compensated as "isCompensated"
     from provider_payments where charge_key = $1 for update`,
    [chargeKey],
  );
  return rows[0] ?? { charged: 0, isCompensated: false };
}

/**
 * Stores a partial refund before it is sent, or why it cannot be made. A key that has a row keeps it. If that row is
 * from the future, its age starts now. Otherwise it could be sent again after the provider has forgotten its key.
 */
export function reserveRefund(
  pool: pg.Pool,
  refundKey: string,
  { chargeKey, orderId, amount }: ChargeRef & { readonly amount: number },
): Promise<void> {
  return inTransaction(pool, async (tx) => {
    const { charged, isCompensated } = await lockPayment(tx, chargeKey);
    // A call of $45 whose outcome is unknown may be withdrawn or resolved by now, and must not block the next $45.
    // The order reserves the amount of each open refund, and the provider caps their sum.
    const known = (await refundsOf(tx, chargeKey)).filter(({ status }) => status !== 'sending');
    const remainder = charged - totalOf(known);
    const tooLarge = amount > remainder ? 'amount_too_large' : null;
    // A compensated charge keeps money only if its refund failed, or if it was paid late.
    const isEmpty = charged === 0 || (isCompensated && remainder <= 0);
    const failureCode = isEmpty ? 'nothing_charged' : tooLarge;
    await tx.query(
      `insert into provider_refunds (refund_key, charge_key, order_id, kind, amount_minor, status, failure_code)
       values ($1, $2, $3, 'partial', $4, $5, $6)
       on conflict (refund_key) do update set created_at = excluded.created_at
       where provider_refunds.created_at > clock_timestamp()`,
      [refundKey, chargeKey, orderId, amount, failureCode ? 'failed' : 'sending', failureCode],
    );
  });
}

/** Notes that the provider has rejected a refund. */
export async function rejectRefund(pool: pg.Pool, refundKey: string, code: string): Promise<void> {
  await pool.query(
    `update provider_refunds set status = 'failed', failure_code = $2 where refund_key = $1 and status = 'sending'`,
    [refundKey, code],
  );
}

/** Only after the provider has proved that nothing took effect under the refund's current key. */
export async function useNextRefundKey(
  pool: pg.Pool,
  { refundKey, attempt }: RefundRow,
): Promise<void> {
  const sql = 'update provider_refunds set attempt = $2 + 1 where refund_key = $1 and attempt = $2';
  await pool.query(sql, [refundKey, attempt]);
}

export interface RefundChange {
  readonly before: RefundRow['status'] | undefined;
  readonly after: ProviderRefund;
}

/** Stores the provider's view of a payment's refunds. @returns those whose row changed. */
export function storeRefunds(
  pool: pg.Pool,
  { chargeKey, orderId }: ChargeRef,
  refunds: readonly ProviderRefund[],
): Promise<readonly RefundChange[]> {
  return inTransaction(pool, async (tx) => {
    await lockPayment(tx, chargeKey);
    const known = new Map((await refundsOf(tx, chargeKey)).map((row) => [row.refundId, row]));
    const changes: RefundChange[] = [];
    for (const refund of refunds) {
      const { id, amount, status, failureCode, pendingReason = null, createdAt } = refund;
      const stored = known.get(id);
      if (stored?.status === 'succeeded') await noteReturn(tx, refund, stored);
      if (stored && !isNewer(refund, stored)) continue;
      const { refundKey, before } = stored
        ? { refundKey: stored.refundKey, before: stored.status }
        : await rowFor(tx, chargeKey, refund);
      const own = refundKey === compensationRefundKey(chargeKey) ? 'compensation' : 'partial';
      const kind = refundKey === id ? 'outside' : own;
      await tx.query(
        `insert into provider_refunds (refund_key, charge_key, order_id, kind, amount_minor, status, refund_id, failure_code, pending_reason, made_at)
         values ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10)
         on conflict (refund_key) do update set amount_minor = $5, status = $6, refund_id = $7, failure_code = $8, pending_reason = $9, made_at = $10`,
        [
          refundKey,
          chargeKey,
          orderId,
          kind,
          amount,
          status,
          id,
          failureCode,
          pendingReason,
          createdAt,
        ],
      );
      changes.push({ before, after: refund });
    }
    return changes;
  });
}

/**
 * A refund that the bank has returned requires action, and may then be pending again. Any other pending status after a
 * success is a stale response. Each change here puts the charge into the feed, so the next read corrects a stale one.
 */
async function noteReturn(
  tx: pg.ClientBase,
  { status, pendingReason }: ProviderRefund,
  { refundKey, returnedReason }: RefundRow,
): Promise<void> {
  const isReturned =
    status === 'pending' && (pendingReason === 'requires_action' || returnedReason !== null);
  const reason = isReturned ? (pendingReason ?? returnedReason) : null;
  if (reason === returnedReason) return;
  const sql = 'update provider_refunds set returned_reason = $2 where refund_key = $1';
  await tx.query(sql, [refundKey, reason]);
}

function isNewer({ status, pendingReason }: ProviderRefund, stored: RefundRow): boolean {
  if (status !== stored.status) return STATUSES.indexOf(status) > STATUSES.indexOf(stored.status);
  return (
    status === 'pending' && pendingReason !== undefined && pendingReason !== stored.pendingReason
  );
}

/** A new refund goes under its key, unless it has none or another refund has taken that key. */
async function rowFor(
  tx: pg.ClientBase,
  chargeKey: string,
  { id, refundKey = id }: ProviderRefund,
): Promise<{ readonly refundKey: string; readonly before: RefundChange['before'] }> {
  const row = await findRefund(tx, refundKey);
  const isFree = row === undefined || (row.refundId === null && row.chargeKey === chargeKey);
  return isFree ? { refundKey, before: row?.status } : { refundKey: id, before: undefined };
}
