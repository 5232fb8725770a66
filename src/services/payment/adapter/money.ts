/** What the provider has taken, refunded and withdrawn: for one charge, and for a period. */
import type pg from 'pg';
import { rulesOutRefunds } from '../../../domain/dispute.ts';
import { inTransaction } from '../../../saga/postgres/index.ts';
import type { Period } from '../../../util/moment.ts';
import type { ChargeMoney, ChargeRef, ListedRefund, TotalsPage } from '../payments.ts';
import { nextVersion } from '../view-version.ts';
import type { Context } from './context.ts';
import { findByPaymentIds, StaleRow } from './payment-rows.ts';
import type { CreatedRow, PaymentRow } from './payment-rows.ts';
import { unknownOutcome } from './provider-errors.ts';
import type { Dispute } from './provider.ts';
import { refundsOf } from './refund-rows.ts';
import type { RefundRow } from './refund-rows.ts';

/** Reads and stores a paid payment's dispute. If disputes cannot be read, the stored one stays. */
export async function syncDispute(
  { pool, provider }: Context,
  row: CreatedRow,
): Promise<Dispute | undefined> {
  if (provider.dispute === undefined) return undefined;
  const { rows } = await pool.query<{ at: string }>('select clock_timestamp()::text as at');
  const dispute = await provider.dispute(row.paymentId).catch(unknownOutcome);
  if (!dispute) return undefined;
  // A later read wins, unless its time is in the future. The clock was ahead then.
  await pool.query(
    `update provider_payments set dispute = $2, dispute_read_at = $3
     where charge_key = $1 and (dispute_read_at is null or dispute_read_at <= $3 or dispute_read_at > clock_timestamp())`,
    [row.chargeKey, dispute, rows[0]?.at],
  );
  return dispute;
}

/** Whether a dispute rules out a refund now. If the provider no longer lists one, its last known status counts. */
export async function isDisputed(context: Context, row: CreatedRow): Promise<boolean> {
  // A provider that rejects disputed refunds is asked only about a known dispute.
  if (context.provider.rejectsDisputedRefunds && row.dispute === null) return false;
  return rulesOutRefunds((await syncDispute(context, row)) ?? row.dispute);
}

/** Reads under the payment's lock, so that the refunds, the dispute and the version belong together. */
export function readMoney(
  pool: pg.Pool,
  { chargeKey, state }: PaymentRow,
): Promise<{ readonly money: ChargeMoney; readonly refunds: readonly RefundRow[] }> {
  return inTransaction(pool, async (tx) => {
    const { rows } = await tx.query<Pick<ChargeMoney, 'dispute' | 'amountCharged'>>(
      `select dispute, (case when state in ('paid', 'refunded') then amount_minor else 0 end)::float8 as "amountCharged"
       from provider_payments where charge_key = $1 and state = $2 for share`,
      [chargeKey, state],
    );
    if (rows[0] === undefined) throw new StaleRow();
    const refunds = await refundsOf(tx, chargeKey);
    const version = await nextVersion(tx, chargeKey);
    return { money: { version, ...rows[0], providerRefunds: refunds.flatMap(toListed) }, refunds };
  });
}

function toListed(row: RefundRow): readonly ListedRefund[] {
  const { refundId: id, kind, amount, status, pendingReason, failureCode, createdAt } = row;
  if (id === null || status === 'sending') return [];
  const refundKey = kind === 'partial' ? row.refundKey : null;
  const origin = kind === 'outside' ? 'provider' : 'api';
  const isCompensation = kind === 'compensation';
  return [
    {
      id,
      refundKey,
      origin,
      isCompensation,
      amount,
      status,
      pendingReason,
      ...(row.returnedReason !== null && { returnedReason: row.returnedReason }),
      failureCode,
      createdAt,
    },
  ];
}

export async function findOwner(
  { pool, provider }: Context,
  objectId: string,
): Promise<ChargeRef | undefined> {
  const paymentId = (await provider.paymentOf?.(objectId).catch(unknownOutcome)) ?? objectId;
  const row = (await findByPaymentIds(pool, [paymentId])).get(paymentId);
  return row && { orderId: row.orderId, chargeKey: row.chargeKey };
}

export async function totals(
  { pool, provider }: Context,
  period: Period,
  cursor: string | undefined,
): Promise<TotalsPage | undefined> {
  const page = await provider.totals?.(period, cursor).catch(unknownOutcome);
  if (page === undefined) return undefined;
  const rows = await findByPaymentIds(
    pool,
    page.payments.map(({ paymentId }) => paymentId),
  );
  const payments = page.payments.map((payment) => ({
    ...payment,
    chargeKey: rows.get(payment.paymentId)?.chargeKey ?? null,
  }));
  return { payments, cursor: page.next ?? null };
}
