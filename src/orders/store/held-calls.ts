/** The SQL of what keeps a call that returns money from being sent: a held resolve, or an old last attempt. */
import type pg from 'pg';
import type { Hold } from '../../domain/account/index.ts';
import { IS_LIVE, prepared } from '../../saga/internal/index.ts';
import type { Queryable } from '../../util/queryable.ts';

/** The compensation of an order's payment, or the step `refund` of one of its refunds. */
export interface MoneyCall {
  readonly orderId: string;
  /** The order's id for its compensation. */
  readonly sagaId: string;
}

export const stepOfCall = ({ orderId, sagaId }: MoneyCall): 'payment' | 'refund' =>
  sagaId === orderId ? 'payment' : 'refund';

/** The `refundId` of a call's debt and of its money actions. */
export const refundIdOfCall = (call: MoneyCall): string | undefined =>
  stepOfCall(call) === 'refund' ? call.sagaId : undefined;

export interface HeldCall extends MoneyCall {
  /** The time of its hold, which tells that from a later one. */
  readonly heldAt: string;
  readonly isInFlight: boolean;
  /** An attempt has ended without a definite result. */
  readonly isInDoubt: boolean;
}

export interface CallState {
  readonly isHeld: boolean;
  /**
   * Its last attempt is from before a restore, or it was stuck or rejected then, over an hour ago. The trigger
   * `note_retry` counts an operator's retry as an attempt.
   */
  readonly isOld: boolean;
}

/** The value of the column `hold`. @param sagaId the SQL of an order's or a refund's id. */
export const holdOf = (sagaId: string): string =>
  `(select h.hold from held_resolves h where h.saga_id = ${sagaId})`;

export type HeldCallStore = ReturnType<typeof createHeldCallStore>;

/** @param hasFeed whether a worker makes the reads that are requested. */
export function createHeldCallStore(pool: pg.Pool, hasFeed: boolean) {
  return {
    /** The caller has taken the attempt's lease, so a hold that it does not see will see the attempt in flight. */
    async stateOf(call: MoneyCall): Promise<CallState> {
      const query = prepared(STATE_OF, [call.sagaId, stepOfCall(call)]);
      return (await pool.query<CallState>(query)).rows[0] ?? { isHeld: false, isOld: false };
    },

    /** Notes an attempt that has not settled its call. */
    async noteAttempt(call: MoneyCall, isRejected: boolean): Promise<void> {
      const step = stepOfCall(call);
      await pool.query(NOTE_ATTEMPT[step], [call.sagaId, step, isRejected]);
    },

    /** Stores a hold unless the call has one, and has a worker read the payment. @returns the call's hold. */
    async hold(
      tx: Queryable,
      { orderId, sagaId }: MoneyCall,
      hold: Omit<Hold, 'at'>,
    ): Promise<Hold> {
      const [row] = (await tx.query<{ hold: Hold }>(HOLD, [orderId, sagaId, hold, hasFeed])).rows;
      if (row === undefined) throw new Error(`The hold of ${sagaId} was not stored.`);
      return row.hold;
    },

    ofOrder: async (orderId: string): Promise<readonly HeldCall[]> =>
      (await pool.query<HeldCall>(prepared(OF_ORDER, [orderId]))).rows,

    /** @returns false if the hold has been lifted, or has taken effect. */
    async replace(
      tx: Queryable,
      { sagaId }: MoneyCall,
      before: Hold,
      hold: Hold,
    ): Promise<boolean> {
      return (await tx.query(REPLACE, [sagaId, before.at, hold])).rowCount === 1;
    },

    /** Removes a hold that has not taken effect. The read that follows gives its money to the order's other holds. */
    async lift(tx: Queryable, { orderId, sagaId }: MoneyCall, { at }: Hold): Promise<boolean> {
      return (await tx.query(LIFT, [sagaId, at, orderId, hasFeed])).rowCount === 1;
    },

    async remove({ sagaId }: MoneyCall, { at }: Hold): Promise<void> {
      await pool.query(`delete from held_resolves where ${IS_SAME}`, [sagaId, at]);
    },
  };
}

/** A time more than an hour ahead cannot be right, and proves nothing. */
const isRecent = (time: string): string =>
  `${time} between clock_timestamp() - interval '1 hour' and clock_timestamp() + interval '1 hour'`;

/** A restore's SQL step sets the time to -infinity. */
const STATE_OF = `
  select ${holdOf('$1')} is not null as "isHeld",
    exists (
      select from persistent_calls
      where saga_id = $1 and step = $2 and (is_dump_of(last_attempt_in) or not ${isRecent('last_attempt_at')})
    ) as "isOld"`;

/**
 * Only a stuck call can be resolved, so only a stuck or a rejected one gets a time. The attempt decides that, because an
 * outage of the workers makes a call stuck afterwards.
 */
const noteAttempt = (sagas: string, id: string, field: string): string => `
  update persistent_calls set last_attempt_in = home_of_calls(), last_attempt_at = (
    select clock_timestamp() from ${sagas} where ${id} = $1
      and ($3 or steps @> jsonb_build_array(jsonb_build_object('name', $2::text, '${field}', 'stuck')))
  ) where saga_id = $1 and step = $2`;

const NOTE_ATTEMPT = {
  payment: noteAttempt('orders', 'order_id', 'compensationState'),
  refund: noteAttempt('order_refunds', 'refund_id', 'state'),
};

const NOW_AS_JSON = `to_char(clock_timestamp() at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"')`;

const HOLD = `
  with requested as (insert into payment_reads (order_id) select $1::text where $4)
  insert into held_resolves as h (order_id, saga_id, hold) values ($1, $2, $3::jsonb || jsonb_build_object('at', ${NOW_AS_JSON}))
  on conflict (saga_id) do update set hold = h.hold returning hold`;

/** A call without a row was made without a lease, and is in doubt. */
const OF_ORDER = `
  select h.order_id as "orderId", h.saga_id as "sagaId", h.hold ->> 'at' as "heldAt", live > 0 as "isInFlight",
    coalesce(c.is_in_doubt, true) or taken > live as "isInDoubt"
  from held_resolves h
  left join persistent_calls c on c.saga_id = h.saga_id and c.step in ('payment', 'refund'),
  lateral (select count(*) as taken, count(*) filter (where ${IS_LIVE}) as live from jsonb_each(c.leases)) l
  where h.order_id = $1`;

const IS_WAITING = `not hold ? 'terms'`;

const IS_SAME = `saga_id = $1 and hold ->> 'at' = $2`;

const REPLACE = `update held_resolves set hold = $3 where ${IS_SAME} and ${IS_WAITING}`;

const LIFT = `
  with lifted as (delete from held_resolves where ${IS_SAME} and ${IS_WAITING} returning 1),
  requested as (insert into payment_reads (order_id) select $3::text from lifted where $4)
  select from lifted`;
