/** The SQL of the payment mirror: the stored views, and the reads that are due. */
import type pg from 'pg';
import type { PaymentRecord } from '../../domain/account/index.ts';
import type { CancelCause } from '../../domain/money-gone.ts';
import type { PartialCapture } from '../../domain/partial-capture.ts';
import type { Limits } from '../../saga/model/index.ts';
import { prepared } from '../../saga/internal/index.ts';
import type { Columns } from '../../saga/postgres/index.ts';
import type { Queryable } from '../../util/queryable.ts';
import { orderColumns, refundsIn, toOrderRow } from './order-rows.ts';
import type { OrderRow } from './order-rows.ts';
import type { RefundRow } from './refund-rows.ts';

/** The states that events have reported for each subject, oldest first. */
export type Announced = Readonly<Record<string, readonly string[]>>;

export interface MirrorState {
  readonly order: OrderRow;
  /** The rows of its refunds, without what other tables add. */
  readonly refunds: readonly RefundRow[];
  readonly announced: Announced;
  /** Changes whenever the order or one of its refunds does. Null if all have ended. */
  readonly openState: string | null;
  readonly now: Date;
}

export interface NewEvent {
  readonly type: string;
  /** The event's ID derives from it. */
  readonly source: string;
  readonly body: string;
}

export interface DueRead {
  readonly orderId: string;
  /** The newest request that this read answers. */
  readonly readId: string;
  readonly ageSeconds: number;
}

/** The `due_at` of a row in `payment_reads` that only marks its payment as unreadable. */
export const NEVER_DUE = `'infinity'`;

export type PaymentStore = ReturnType<typeof createPaymentStore>;

export function createPaymentStore(pool: pg.Pool, limits: Limits) {
  const readState = `
    select ${orderColumns(limits)}, ${OPEN_STATE} as open_state, clock_timestamp() as now
    from orders o where o.order_id = $1`;
  return {
    async read(orderId: string, db: Queryable = pool): Promise<MirrorState | undefined> {
      const [row] = (await db.query<Columns>(prepared(readState, [orderId]))).rows;
      if (row === undefined) return undefined;
      return {
        order: toOrderRow(row),
        refunds: refundsIn(row),
        announced: (row['payment'] as { announced: Announced } | null)?.announced ?? {},
        openState: row['open_state'] as string | null,
        now: row['now'] as Date,
      };
    },

    /**
     * The caller holds the order's lock.
     * @param order the order with the record to store, and the money that follows from it.
     */
    async save(
      tx: Queryable,
      { id, payment, money, overpaid }: OrderRow & { readonly payment: PaymentRecord },
      announced: Announced,
      openState: string | null,
    ): Promise<void> {
      const { view, seenAt, followsCompensation, settlements } = payment;
      const json = [view, seenAt, settlements, announced].map((one) => JSON.stringify(one));
      const derived = [money.owed, openState, overpaid.length > 0];
      await tx.query(SAVE, [id, ...json, followsCompensation, ...derived]);
    },

    /** Stores `owed` again, after a change that no read of the payment has made. The caller holds the order's lock. */
    async saveOwed(tx: Queryable, { id, money }: OrderRow): Promise<void> {
      await tx.query(SAVE_OWED, [id, money.owed]);
    },

    async addEvent(tx: Queryable, { tenant, id }: OrderRow, event: NewEvent): Promise<void> {
      await tx.query(ADD_EVENT, [tenant, event.type, id, event.source, event.body]);
    },

    /** Requests the cancel of an undecided order, unless someone has. The commit's compare-and-set then sees it. */
    async requestCancel(
      orderId: string,
      cause: CancelCause,
      db: Queryable = pool,
    ): Promise<boolean> {
      return (await db.query(REQUEST_CANCEL, [orderId, { cause }])).rowCount === 1;
    },

    async savePartialCapture(
      orderId: string,
      { amountCharged, currency }: PartialCapture,
    ): Promise<void> {
      await pool.query(SAVE_PARTIAL_CAPTURE, [orderId, amountCharged, currency]);
    },

    /** Makes a worker read this payment, as if the change feed had listed it. */
    async requestRead(orderId: string): Promise<void> {
      await pool.query('insert into payment_reads (order_id) values ($1)', [orderId]);
    },

    /** Notes a lasting failure for `doctor` and `audit`. It also keeps `requestOutdated` from asking in every round. */
    async markUnreadable(orderId: string): Promise<void> {
      await pool.query(MARK_UNREADABLE, [orderId]);
    },

    async markReadable(orderId: string): Promise<void> {
      await pool.query(MARK_READABLE, [orderId]);
    },

    cursor: async (): Promise<string | null> =>
      (await pool.query<{ cursor: string | null }>('select cursor from payment_feed')).rows[0]
        ?.cursor ?? null,

    /** Moves the cursor, and requests the page's reads in the same statement. @returns false if another worker did. */
    async advance(from: string | null, to: string, orderIds: readonly string[]): Promise<boolean> {
      return (await pool.query(ADVANCE, [from, to, orderIds])).rowCount === 1;
    },

    /** Requests a read for each view whose order or refunds have changed since it was read. */
    async requestOutdated(): Promise<void> {
      await pool.query(REQUEST_OUTDATED);
    },

    /** A refund that was requested while the clock was ahead would take the next dashboard refunds for earlier ones. */
    async correctFutureRefunds(): Promise<void> {
      await pool.query(CORRECT_FUTURE_REFUNDS);
    },

    /** Takes due reads. One that is not finished comes due again, later the older it is. */
    takeDue: async (limit: number): Promise<readonly DueRead[]> =>
      (await pool.query<DueRead>(TAKE_DUE, [limit])).rows,

    async finish({ orderId, readId }: DueRead): Promise<void> {
      await pool.query(FINISH, [orderId, readId]);
    },
  };
}

/** SQL for a digest of the open sagas of the order with the alias `o`. */
const OPEN_STATE = `(
  select case when bool_or(s.status not in ('confirmed', 'cancelled'))
    then md5(string_agg(concat(s.status, jsonb_path_query_array(s.steps, '$[*].state'),
      jsonb_path_query_array(s.steps, '$[*].compensationState')), ',' order by s.id)) end
  from (select o.order_id as id, o.status, o.steps
    union all select r.refund_id, r.status, r.steps from order_refunds r where r.order_id = o.order_id) s)`;

const SAVE = `
  insert into order_payments (order_id, view, seen_at, settlements, announced, follows_compensation, owed_minor, open_state, is_overpaid)
  values ($1, $2, $3, $4, $5, $6, $7, $8, $9)
  on conflict (order_id) do update set view = $2, seen_at = $3, settlements = $4, announced = $5,
    follows_compensation = $6, owed_minor = $7, open_state = $8, is_overpaid = $9`;

const SAVE_OWED = `update order_payments set owed_minor = $2 where order_id = $1 and owed_minor <> $2`;

const REQUEST_CANCEL = `
  update orders set cancel_requested_at = now(), cancelled_by = $2
  where order_id = $1 and decision is null and cancel_requested_at is null`;

const SAVE_PARTIAL_CAPTURE = `
  update orders set captured_minor = $2
  where order_id = $1 and currency = $3 and status <> 'confirmed' and captured_minor is distinct from $2`;

const MARK_READABLE = `delete from payment_reads where order_id = $1 and due_at = ${NEVER_DUE}`;

/** The new row outlives `FINISH` of the read that has failed. */
const MARK_UNREADABLE = `
  with earlier as (${MARK_READABLE}) insert into payment_reads (order_id, due_at) values ($1, ${NEVER_DUE})`;

const ADD_EVENT = 'select webhook_add_event($1, $2, $3, $4, null, $5)';

const ADVANCE = `
  with moved as (update payment_feed set cursor = $2, read_at = now() where cursor is not distinct from $1 returning 1),
  requested as (insert into payment_reads (order_id) select distinct unnest($3::text[]) from moved)
  select from moved`;

const CORRECT_FUTURE_REFUNDS = `
  update order_refunds set created_at = now() where status not in ('confirmed', 'cancelled') and created_at > clock_timestamp()`;

const REQUEST_OUTDATED = `
  insert into payment_reads (order_id)
  select o.order_id from order_payments p join orders o using (order_id)
  where p.open_state is not null and p.open_state is distinct from ${OPEN_STATE}
    and not exists (select from payment_reads d where d.order_id = o.order_id)`;

/** The shortest delay outlasts a read, so that two workers do not make the same one. */
const nextDueAt = (now: string): string =>
  `${now} + least(greatest((${now} - created_at) / 4, '6 seconds'), '10 minutes')`;

/** A read that is further away than its delay was scheduled while the clock was ahead. */
const IS_DUE = `due_at < ${NEVER_DUE} and (due_at <= now() or due_at > ${nextDueAt('clock_timestamp()')})`;

const TAKE_DUE = `
  with taken as (
    update payment_reads set due_at = ${nextDueAt('now()')}, created_at = least(created_at, now())
    where read_id in (select read_id from payment_reads where ${IS_DUE} order by due_at limit $1 for update skip locked)
    returning order_id, read_id, created_at
  )
  select order_id as "orderId", max(read_id)::text as "readId",
    extract(epoch from now() - max(created_at))::float8 as "ageSeconds"
  from taken group by order_id`;

const FINISH = 'delete from payment_reads where order_id = $1 and read_id <= $2';
