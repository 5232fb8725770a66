/** The SQL for `provider_payments`. Its migration describes the columns. */
import { createHash } from 'node:crypto';
import type pg from 'pg';
import { Problem } from '../../../platform/http/problem.ts';
import { KEY_REUSED } from '../../compensate.ts';
import { SERVICE_PROBLEMS } from '../../problems.ts';
import type { ChargeRef } from '../payments.ts';
import type { Dispute, NewPayment, ProviderPayment } from './provider.ts';

export interface PaymentRow extends ChargeRef {
  /** 0 if the compensation came first. */
  readonly amount: number;
  readonly currency: string | null;
  readonly capture: NewPayment['capture'] | null;
  readonly paymentId: string | null;
  readonly state: 'open' | 'authorized' | 'paid' | 'refunded' | 'declined' | 'voided';
  readonly declineCode: string | null;
  readonly isCompensated: boolean;
  /** The dispute as it was last read. */
  readonly dispute: Dispute | null;
  readonly attempt: number;
  readonly createdAt: Date;
}

/** A row whose payment exists at the provider. */
export type CreatedRow = PaymentRow & { readonly paymentId: string; readonly currency: string };

export const isCreated = (row: PaymentRow): row is CreatedRow => row.paymentId !== null;

/** Another call has changed the row. The operation starts again. */
export class StaleRow extends Error {}

/** A float8 is exact up to the largest amount, and `pg` returns it as a number. */
const COLUMNS = `charge_key as "chargeKey", order_id as "orderId",
  coalesce(amount_minor, 0)::float8 as amount, currency, capture, payment_id as "paymentId", state,
  decline_code as "declineCode", is_compensated as "isCompensated", attempt, created_at as "createdAt",
  dispute`;

export async function findPayments(
  pool: pg.Pool,
  chargeKeys: readonly string[],
): Promise<readonly PaymentRow[]> {
  const sql = `select ${COLUMNS} from provider_payments where charge_key = any($1)`;
  return (await pool.query<PaymentRow>(sql, [chargeKeys])).rows;
}

/** @returns the rows by the provider's id. */
export async function findByPaymentIds(
  pool: pg.Pool,
  paymentIds: readonly string[],
): Promise<ReadonlyMap<string, CreatedRow>> {
  const sql = `select ${COLUMNS} from provider_payments where payment_id = any($1)`;
  const { rows } = await pool.query<CreatedRow>(sql, [paymentIds]);
  return new Map(rows.map((row) => [row.paymentId, row]));
}

/** @throws Problem `order-mismatch`. */
export async function findPayment(
  pool: pg.Pool,
  { chargeKey, orderId }: { readonly chargeKey: string; readonly orderId?: string },
): Promise<PaymentRow | undefined> {
  const [row] = await findPayments(pool, [chargeKey]);
  if (row === undefined || row.orderId === (orderId ?? row.orderId)) return row;
  throw new Problem(SERVICE_PROBLEMS['order-mismatch']);
}

export interface OpenedRow extends PaymentRow {
  /** Another order whose payment, in any state, has the request's key digest. */
  readonly firstOrderId: string | null;
}

/** With `limit 1` in place of the aggregate, Postgres may scan the whole table until it has statistics. */
const FIRST_ORDER_ID = `(
  select (array_agg(order_id order by order_id))[1] from provider_payments
  where key_digest = $7 and order_id <> $2 and payment_id is not null)`;

/** Inserts the row of a charge, or returns the one that is there. @throws Problem `idempotency-key-reused`. */
export async function openPayment(pool: pg.Pool, payment: NewPayment): Promise<OpenedRow> {
  const { chargeKey, orderId, amount, currency, capture } = payment;
  const { paymentMethod, paymentCustomer, returnUrl, keyDigest } = payment;
  // Stored digests must keep matching. Append a new field only for requests that have it.
  const digest = createHash('sha256')
    .update(JSON.stringify([paymentMethod, paymentCustomer, returnUrl]))
    .digest('hex');
  const { rows } = await pool.query<OpenedRow>(
    `insert into provider_payments as p (charge_key, order_id, amount_minor, currency, capture, request_digest, key_digest)
     values ($1, $2, $3, $4, $5, $6, $7)
     on conflict (charge_key) do update set request_digest = coalesce(p.request_digest, $6),
       key_digest = coalesce(p.key_digest, $7)
     where p.currency is null
       or (p.order_id, p.amount_minor, p.currency, p.capture, coalesce(p.request_digest, $6)) = ($2, $3, $4, $5, $6)
     returning ${COLUMNS}, ${FIRST_ORDER_ID} as "firstOrderId"`,
    [chargeKey, orderId, amount, currency, capture, digest, keyDigest],
  );
  if (rows[0] === undefined) throw new Problem(KEY_REUSED);
  return rows[0];
}

/**
 * Blocks the charge permanently, also if it has not arrived.
 *
 * @param key the compensation's key. Null if only its refund is known, as after a restore.
 * @throws Problem `order-mismatch`.
 */
export async function markCompensated(
  pool: pg.Pool,
  { chargeKey, orderId }: ChargeRef,
  key: string | null,
): Promise<PaymentRow> {
  const { rows } = await pool.query<PaymentRow>(
    `insert into provider_payments as p (charge_key, order_id, is_compensated, compensation_key) values ($1, $2, true, $3)
     on conflict (charge_key) do update set is_compensated = true, compensation_key = coalesce(p.compensation_key, $3)
     where p.order_id = $2 returning ${COLUMNS}`,
    [chargeKey, orderId, key],
  );
  if (rows[0] === undefined) throw new Problem(SERVICE_PROBLEMS['order-mismatch']);
  return rows[0];
}

/** Makes the feed list the payment once it has settled. */
export async function markPending(pool: pg.Pool, { chargeKey }: ChargeRef): Promise<void> {
  const sql =
    'update provider_payments set was_pending = true where charge_key = $1 and not was_pending';
  await pool.query(sql, [chargeKey]);
}

/** Compare-and-set. @throws StaleRow unless the row is as it was read. */
export async function savePayment<Row extends PaymentRow>(
  pool: pg.Pool,
  row: Row,
  change: Partial<Pick<PaymentRow, 'paymentId' | 'state' | 'declineCode' | 'attempt'>>,
): Promise<Row> {
  const { paymentId, state, declineCode, attempt } = { ...row, ...change };
  const { rows } = await pool.query<Row>(
    `update provider_payments set payment_id = $5, state = $6, decline_code = coalesce(decline_code, $7),
       attempt = greatest(attempt, $8), ${ledgerTimes('$6')}
     where charge_key = $1 and payment_id is not distinct from $2 and state = $3 and is_compensated = $4
     returning ${COLUMNS}`,
    [
      row.chargeKey,
      row.paymentId,
      row.state,
      row.isCompensated,
      paymentId,
      state,
      declineCode,
      attempt,
    ],
  );
  if (rows[0] === undefined) throw new StaleRow();
  return rows[0];
}

/** Sets the time of each ledger entry that a state implies. An authorization that ends uncaptured is a void. */
const ledgerTimes = (state: string): string => `
  authorized_at = coalesce(authorized_at,
    case when ${state} in ('authorized', 'paid') and capture = 'manual' then clock_timestamp() end),
  charged_at = coalesce(charged_at, case when ${state} = 'paid' then clock_timestamp() end),
  voided_at = coalesce(voided_at,
    case when ${state} = 'voided' or (${state} = 'declined' and authorized_at is not null) then clock_timestamp() end)`;

/**
 * Inserts the lost row of a listed payment, or stores its id in an open row without one. Otherwise returns undefined.
 */
export async function adoptPayment(
  pool: pg.Pool,
  { chargeKey, orderId, amount, currency, capture, id, keyDigest }: ProviderPayment,
): Promise<CreatedRow | undefined> {
  const { rows } = await pool.query<CreatedRow>(
    `insert into provider_payments as p (charge_key, order_id, amount_minor, currency, capture, payment_id, key_digest)
     values ($1, $2, $3, $4, $5, $6, $7)
     on conflict (charge_key) do update set amount_minor = $3, currency = $4, capture = $5, payment_id = $6,
       key_digest = coalesce(p.key_digest, $7)
     where p.payment_id is null and p.state = 'open' and p.order_id = $2 returning ${COLUMNS}`,
    [chargeKey, orderId, amount, currency, capture, id, keyDigest],
  );
  return rows[0];
}

export async function hasPayment(pool: pg.Pool, paymentId: string): Promise<boolean> {
  const sql = 'select from provider_payments where payment_id = $1';
  return (await pool.query(sql, [paymentId])).rowCount === 1;
}

/** The newest payment. If its time is in the future, it may not be the newest, so the newest of the past comes too. */
export async function newestPaymentIds(pool: pg.Pool): Promise<readonly string[]> {
  const newestUntil = (time: string): string => `(
    select payment_id as id from provider_payments where payment_id is not null and created_at <= ${time}
    order by created_at desc limit 1)`;
  const sql = `${newestUntil("'infinity'")} union ${newestUntil('now()')}`;
  return (await pool.query<{ id: string }>(sql)).rows.map(({ id }) => id);
}
