/** The demo ledger's reads. migrations/payment describes the tables. */
import type pg from 'pg';
import { prepared } from '../../../saga/internal/index.ts';
import { inTransaction } from '../../../saga/postgres/index.ts';
import type { Period } from '../../../util/moment.ts';
import type { Queryable } from '../../../util/queryable.ts';
import type {
  ChangePage,
  Charge,
  ChargeDetails,
  ChargeMoney,
  ChargeRef,
  LedgerEntry,
  PaymentTotals,
  Refund,
  TotalsPage,
} from '../payments.ts';
import { CLOCK_MICROSECONDS } from '../view-version.ts';

/** This many entries take about 20 MB. No test run leaves more, so a test can add them all up. */
const MAX_ENTRIES = 100_000;

/** The page size is the same as in Stripe's lists. */
const PAGE_SIZE = 100;

export type Capture = 'automatic' | 'manual';

export interface StoredCharge extends Charge, Omit<ChargeMoney, 'version'> {
  readonly state: ChargeDetails['state'];
  readonly paymentMethod: string | null;
  /** These three are null unless the charge was deferred. */
  readonly capture: Capture | null;
  readonly approvalToken: string | null;
  readonly returnUrl: string | null;
  /** The partial refunds, oldest first. */
  readonly refunds: readonly Refund[];
}

export async function readCharge(
  db: Queryable,
  chargeKey: string,
): Promise<StoredCharge | undefined> {
  const [row] = (await db.query<StoredCharge>(prepared(READ, [chargeKey]))).rows;
  // In JSON, a time arrives as text.
  const refunds = row?.providerRefunds.map((one) => ({
    ...one,
    createdAt: new Date(one.createdAt),
  }));
  return row && { ...row, providerRefunds: refunds ?? [] };
}

export async function chargeKeyOfToken(db: Queryable, token: string): Promise<string | undefined> {
  const sql = 'select charge_key as key from deferred_charges where approval_token = $1';
  return (await db.query<{ key: string }>(sql, [token])).rows[0]?.key;
}

export async function chargeKeyOfOrder(
  db: Queryable,
  orderId: string,
): Promise<string | undefined> {
  const sql = `select charge_key as key from charges where order_id = $1
    union all select charge_key from deferred_charges where order_id = $1 limit 1`;
  return (await db.query<{ key: string }>(sql, [orderId])).rows[0]?.key;
}

export async function readEntries(
  db: Queryable,
  orderId: string | undefined,
): Promise<LedgerEntry[]> {
  return (await db.query<LedgerEntry>(ENTRIES, [orderId ?? null, MAX_ENTRIES])).rows.reverse();
}

export function readChanges(pool: pg.Pool, cursor = '0'): Promise<ChangePage> {
  return inTransaction(pool, async (tx) => {
    await tx.query(`select pg_advisory_xact_lock(hashtextextended('charge changes', 0))`);
    const { rows } = await tx.query<ChargeRef & { position: string }>(CHANGES, [cursor]);
    return {
      changes: rows.map(({ chargeKey, orderId }) => ({ chargeKey, orderId })),
      cursor: rows.at(-1)?.position ?? cursor,
      hasMore: rows.length >= PAGE_SIZE,
    };
  });
}

/** @param cursor the key of the previous page's last charge. */
export async function readTotals(
  db: Queryable,
  { from, to }: Period,
  cursor?: string,
): Promise<TotalsPage> {
  const { rows } = await db.query<PaymentTotals>(TOTALS, [from, to, cursor ?? null]);
  return { payments: rows, cursor: rows[PAGE_SIZE - 1]?.chargeKey ?? null };
}

const REFUND_STATUS = `
  case when failure_code is not null then 'failed' when pending_reason is not null then 'pending' else 'succeeded' end`;

/** The refunds that a provider would have, which excludes those that were rejected at once. */
const refundsOf = (chargeKey: string): string => `
  select case when is_outside then refund_key else 're_' || left(md5(refund_key), 24) end as id,
    case when not is_outside then refund_key end as refund_key,
    case when is_outside then 'provider' else 'api' end as origin, false as is_compensation,
    amount_minor as amount, ${REFUND_STATUS} as status, pending_reason, failure_code, created_at
  from partial_refunds where charge_key = ${chargeKey} and (failure_code is null or failed_at is not null)
  union all
  select 're_' || left(md5(refund_key), 24), null, 'api', true,
    coalesce(amount_minor_64, amount_minor), ${REFUND_STATUS}, pending_reason, failure_code, created_at
  from refunds where charge_key = ${chargeKey} and coalesce(amount_minor_64, amount_minor) > 0`;

const disputeOf = (chargeKey: string): string => `
  select json_build_object(
    'id', 'du_' || left(md5(charge_key), 24), 'status', status, 'amount', amount_minor, 'reason', reason)
  from disputes where charge_key = ${chargeKey}`;

/** A float8 is exact up to the largest amount, and `pg` returns it as a number. */
const READ = `
  select charge_key as "chargeKey", coalesce(d.order_id, c.order_id) as "orderId",
    coalesce(d.amount_minor, c.amount_minor_64, c.amount_minor)::float8 as amount,
    coalesce(d.currency, c.currency) as currency, coalesce(d.created_at, c.created_at) as "createdAt",
    case
      when c.kind = 'refusal' then 'declined'
      when c.kind = 'void' then 'voided'
      when exists (select from refunds where charge_key = $1 and pending_reason is null) then 'refunded'
      when c.kind = 'charge' then 'charged'
      when d.authorized_at is not null then 'authorized'
      else 'pending'
    end as state,
    (select request ->> 'paymentMethod' from idempotency_keys where key = $1) as "paymentMethod",
    d.capture, d.approval_token as "approvalToken", d.return_url as "returnUrl",
    (select coalesce(json_agg(json_strip_nulls(json_build_object(
        'refundKey', refund_key, 'amount', amount_minor,
        'status', ${REFUND_STATUS}, 'failureCode', failure_code
      )) order by created_at), '[]')
      from partial_refunds where charge_key = $1) as refunds,
    case when c.kind = 'charge' then coalesce(c.amount_minor_64, c.amount_minor) else 0 end::float8 as "amountCharged",
    (select coalesce(json_agg(json_build_object(
        'id', id, 'refundKey', refund_key, 'origin', origin, 'isCompensation', is_compensation, 'amount', amount,
        'status', status, 'pendingReason', case when status = 'pending' then pending_reason end,
        'failureCode', failure_code, 'createdAt', created_at
      ) order by created_at), '[]')
      from (${refundsOf('$1')}) as refund) as "providerRefunds",
    (${disputeOf('$1')}) as dispute
  from (select * from charges where charge_key = $1) as c
  full join (select * from deferred_charges where charge_key = $1) as d using (charge_key)`;

const ENTRIES = `
  select kind, key, order_id as "orderId", amount::float8, currency, created_at as "createdAt"
  from (
    select 'authorize' as kind, charge_key as key, order_id, amount_minor as amount, currency,
      authorized_at as created_at, 0 as position
    from deferred_charges where authorized_at is not null
    union all
    select kind, charge_key, order_id, coalesce(amount_minor_64, amount_minor), currency, created_at, 1
    from charges where kind <> 'refusal'
    union all
    select 'refund', p.refund_key, p.order_id, p.amount_minor, c.currency, p.created_at, 2
    from partial_refunds p join charges c using (charge_key)
    where p.failure_code is null and p.pending_reason is null
    union all
    select 'refund', refund_key, order_id, coalesce(amount_minor_64, amount_minor), currency, created_at, 3
    from refunds where coalesce(amount_minor_64, amount_minor) > 0 and failure_code is null and pending_reason is null
  ) as entry
  where $1::text is null or order_id = $1
  order by created_at desc, position desc limit $2`;

/** A cursor from the future, as after a restore that has lost the positions of a clock that was ahead, starts again. */
const AFTER = `
  select case when $1 > greatest(max(position), ${CLOCK_MICROSECONDS}) then 0 else $1::bigint end from charge_changes`;

/** A page includes ties, because the next page begins after this one's last position. */
const CHANGES = `
  select charge_key as "chargeKey", order_id as "orderId", position::text from charge_changes
  where position > (${AFTER}) order by charge_changes.position fetch first ${PAGE_SIZE} rows with ties`;

const LAST_CREATED_AT = '(select created_at from charges where charge_key = $3)';

const TOTALS = `
  select c.charge_key as "paymentId", order_id as "orderId", c.charge_key as "chargeKey", currency,
    created_at as "createdAt", coalesce(amount_minor_64, amount_minor)::float8 as "amountCharged",
    refunded.*, (${disputeOf('c.charge_key')}) as dispute
  from (
    select * from charges
    where kind = 'charge' and created_at >= coalesce(${LAST_CREATED_AT}, $1) and created_at < $2
      and ($3::text is null or (created_at, charge_key) > (${LAST_CREATED_AT}, $3))
    order by created_at, charge_key limit ${PAGE_SIZE}
  ) as c, lateral (
    select coalesce(sum(amount) filter (where status = 'succeeded'), 0)::float8 as "amountRefunded",
      coalesce(sum(amount) filter (where status = 'pending'), 0)::float8 as "amountPending"
    from (${refundsOf('c.charge_key')}) as refund
  ) as refunded
  order by created_at, c.charge_key`;
