/** The demo ledger's SQL. migrations/payment describes the tables. */
import type pg from 'pg';
import { amountColumns } from '../../../platform/amount-columns.js';
import { Problem } from '../../../platform/http/problem.js';
import { inTransaction, prepared } from '../../../saga/postgres/index.js';
import { KEY_REUSED } from '../../compensate.js';
import type { Charge, ChargeDetails, ChargeRef, ChargeRequest } from '../payments.js';
import type { LedgerEntry, Refund } from '../payments.js';

/** About 20 MB: more than any test run leaves, so that a test can add them all up. */
const MAX_ENTRIES = 100_000;

type Db = pg.Pool | pg.ClientBase;
export type Capture = 'automatic' | 'manual';

export interface StoredCharge extends Charge {
  readonly state: ChargeDetails['state'];
  readonly paymentMethod: string | null;
  /** These three are null unless the charge was deferred. */
  readonly capture: Capture | null;
  readonly approvalToken: string | null;
  readonly returnUrl: string | null;
  /** The partial refunds, oldest first. */
  readonly refunds: readonly Refund[];
}

/**
 * Runs `work` in a transaction that holds the charge's lock.
 * The key comes before the lock, as it does in older processes, so that the two cannot deadlock.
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
    if (call !== undefined) await takeKey(tx, [call.key, JSON.stringify(call.request)]);
    await tx.query(prepared('select lock_charge($1)', [chargeKey]));
    return work(tx, await readCharge(tx, chargeKey));
  });
}

async function takeKey(tx: pg.ClientBase, values: [key: string, request: string]): Promise<void> {
  const insert = `insert into idempotency_keys (key, request) values ($1, $2) on conflict do nothing`;
  if ((await tx.query(prepared(insert, values))).rowCount === 1) return;
  const same = 'select from idempotency_keys where key = $1 and request = $2';
  if ((await tx.query(same, values)).rowCount !== 1) throw new Problem(KEY_REUSED);
}

export async function readCharge(db: Db, chargeKey: string): Promise<StoredCharge | undefined> {
  return (await db.query<StoredCharge>(prepared(READ, [chargeKey]))).rows[0];
}

export async function chargeKeyOfToken(db: Db, token: string): Promise<string | undefined> {
  const sql = 'select charge_key as key from deferred_charges where approval_token = $1';
  return (await db.query<{ key: string }>(sql, [token])).rows[0]?.key;
}

/** @param approvalToken undefined places the hold at once. */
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
  if (approvalToken === undefined) await placeHold(tx, chargeKey);
}

export async function placeHold(tx: pg.ClientBase, chargeKey: string): Promise<void> {
  const sql = 'update deferred_charges set authorized_at = clock_timestamp() where charge_key = $1';
  await tx.query(sql, [chargeKey]);
}

/** Ends a deferred charge. @returns false if an older process, which takes no lock, has just voided it. */
export async function settle(
  tx: pg.ClientBase,
  { chargeKey, orderId, amount, currency }: Charge,
  kind: 'charge' | 'refusal',
): Promise<boolean> {
  const { rowCount } = await tx.query(
    `insert into charges (charge_key, kind, order_id, amount_minor, amount_minor_64, currency)
     values ($1, $2, $3, $4, $5, $6) on conflict do nothing`,
    [chargeKey, kind, orderId, amountColumns(amount).amount_minor, amount, currency],
  );
  return rowCount === 1;
}

/** @returns the refund under this key: the given one, or else the one that an earlier call stored. */
export async function storeRefund(
  tx: pg.ClientBase,
  key: string,
  { chargeKey, orderId, amount }: ChargeRef & { readonly amount: number },
  failureCode: string | null,
): Promise<{ readonly failureCode: string | null; readonly isFirst: boolean }> {
  const { rowCount } = await tx.query(
    `insert into partial_refunds (refund_key, charge_key, order_id, amount_minor, failure_code)
     values ($1, $2, $3, $4, $5) on conflict do nothing`,
    [key, chargeKey, orderId, amount, failureCode],
  );
  if (rowCount === 1) return { failureCode, isFirst: true };
  const sql = 'select failure_code as code from partial_refunds where refund_key = $1';
  const { rows } = await tx.query<{ code: string | null }>(sql, [key]);
  return { failureCode: rows[0]?.code ?? null, isFirst: false };
}

export async function readEntries(db: Db, orderId: string | undefined): Promise<LedgerEntry[]> {
  return (await db.query<LedgerEntry>(ENTRIES, [orderId ?? null, MAX_ENTRIES])).rows.reverse();
}

/** A float8 is exact up to the largest amount, and `pg` returns it as a number. */
const READ = `
  select charge_key as "chargeKey", coalesce(d.order_id, c.order_id) as "orderId",
    coalesce(d.amount_minor, c.amount_minor_64, c.amount_minor)::float8 as amount,
    coalesce(d.currency, c.currency) as currency, coalesce(d.created_at, c.created_at) as "createdAt",
    case
      when c.kind = 'refusal' then 'declined'
      when c.kind = 'void' then 'voided'
      when exists (select from refunds where charge_key = $1) then 'refunded'
      when c.kind = 'charge' then 'charged'
      when d.authorized_at is not null then 'authorized'
      else 'pending'
    end as state,
    (select request ->> 'paymentMethod' from idempotency_keys where key = $1) as "paymentMethod",
    d.capture, d.approval_token as "approvalToken", d.return_url as "returnUrl",
    (select coalesce(json_agg(json_strip_nulls(json_build_object(
        'refundKey', refund_key, 'amount', amount_minor,
        'status', case when failure_code is null then 'succeeded' else 'failed' end, 'failureCode', failure_code
      )) order by created_at), '[]')
      from partial_refunds where charge_key = $1) as refunds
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
    from partial_refunds p join charges c using (charge_key) where p.failure_code is null
    union all
    select 'refund', refund_key, order_id, coalesce(amount_minor_64, amount_minor), currency, created_at, 3
    from refunds where coalesce(amount_minor_64, amount_minor) > 0
  ) as entry
  where $1::text is null or order_id = $1
  order by created_at desc, position desc limit $2`;
