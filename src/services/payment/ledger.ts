import type pg from 'pg';
import { amountColumns, amountOf } from '../../platform/amount-columns.js';
import type { AmountColumns } from '../../platform/amount-columns.js';
import { Problem } from '../../platform/http/problem.js';
import { inTransaction } from '../../platform/postgres/transaction.js';
import { participant } from '../../saga/participant/index.js';
import { compensate, KEY_REUSED } from '../compensate.js';
import { PAYMENT_PROBLEMS } from './problems.js';

/** 100,000 lines, some 20 MB: more than any test run leaves, so that who adds them up has them all. */
const MAX_LINES = 100_000;

export interface ChargeRequest {
  readonly orderId: string;
  /** Minor units. */
  readonly amount: number;
  readonly currency: string;
  readonly paymentMethod: string;
}

export interface RefundRequest {
  readonly orderId: string;
  readonly chargeKey: string;
}

export interface Charge {
  readonly chargeKey: string;
  readonly orderId: string;
  readonly amount: number;
  readonly currency: string | null;
  readonly createdAt: Date;
}

/** What became of a forward key. `declined` has moved nothing, `voided` never will. */
export type ChargeState = 'charged' | 'refunded' | 'declined' | 'voided';

export interface LedgerLine {
  readonly kind: 'charge' | 'refund' | 'void';
  readonly key: string;
  readonly orderId: string;
  readonly amount: number;
  readonly currency: string | null;
  readonly createdAt: Date;
}

const charges = participant<ChargeRow>({
  effects: 'charges',
  appliedKind: 'charge',
  compensations: 'refunds',
  key: 'charge_key',
  owner: 'order_id',
  compensationKey: 'refund_key',
  columns: { ...amountColumns(0), currency: null },
});

const STATES = {
  applied: 'charged',
  compensated: 'refunded',
  rejected: 'declined',
  voided: 'voided',
} as const;

export function createPaymentLedger(pool: pg.Pool) {
  return {
    /**
     * Charges once per key, or stores the decline.
     *
     * @returns `first` for the call that charged; a repeat gets the same charge.
     * @throws Problem `payment-declined`, `charge-voided`, `idempotency-key-reused`.
     */
    async charge(
      key: string,
      request: ChargeRequest,
      isDeclined: boolean,
    ): Promise<{ readonly charge: Charge; readonly first: boolean }> {
      const call = {
        key,
        owner: request.orderId,
        request: { operation: 'charge', ...request },
        columns: { ...amountColumns(request.amount), currency: request.currency },
      };
      const result = await inTransaction(pool, (tx) =>
        charges.applyOnce(tx, call, () => !isDeclined),
      );
      if (result.status === 'done') return { charge: toCharge(result.row), first: result.isFirst };
      const { 'payment-declined': rejected, 'charge-voided': voided } = PAYMENT_PROBLEMS;
      throw new Problem({ rejected, voided, 'key-reused': KEY_REUSED }[result.status]);
    },

    /** Refunds a charge once, or blocks it if it has not arrived. */
    refund(key: string, { orderId, chargeKey }: RefundRequest) {
      const request = { operation: 'refund', orderId, chargeKey };
      const call = { key, owner: orderId, stepKey: chargeKey, request };
      return compensate(pool, 'refunded', (tx) => charges.compensateOnce(tx, call));
    },

    async read(key: string): Promise<(Charge & { readonly state: ChargeState }) | undefined> {
      const found = await charges.read(pool, key);
      return found && { ...toCharge(found.row), state: STATES[found.state] };
    },

    /** @returns the newest lines of one order or, undefined, of all; the oldest of them first. */
    async lines(orderId: string | undefined): Promise<readonly LedgerLine[]> {
      const { rows } = await pool.query<LedgerLine>(LINES, [orderId ?? null, MAX_LINES]);
      return rows.reverse();
    },
  };
}

interface ChargeRow extends AmountColumns {
  readonly charge_key: string;
  readonly order_id: string;
  readonly currency: string | null;
  readonly created_at: Date;
}

const toCharge = (row: ChargeRow): Charge => ({
  chargeKey: row.charge_key,
  orderId: row.order_id,
  amount: amountOf(row),
  currency: row.currency,
  createdAt: row.created_at,
});

/** A float8 is exact up to the largest amount, and `pg` returns it as a number. */
const LINES = `
  select kind, key, order_id as "orderId", coalesce(amount_minor_64, amount_minor)::float8 as amount,
    currency, created_at as "createdAt"
  from (
    select kind, charge_key as key, order_id, amount_minor, amount_minor_64, currency, created_at, 1 as side
    from charges where kind <> 'refusal'
    union all
    select 'refund', refund_key, order_id, amount_minor, amount_minor_64, currency, created_at, 2 from refunds
  ) as line
  where $1::text is null or order_id = $1
  order by created_at desc, side desc limit $2`;
