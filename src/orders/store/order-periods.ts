/** The orders that were placed in a period, or whose money changed in it. */
import type pg from 'pg';
import type { Limits } from '../../saga/model/index.ts';
import type { Columns } from '../../saga/postgres/index.ts';
import { orderColumns, toOrderRow } from './order-rows.ts';
import type { OrderRow } from './order-rows.ts';
import { NEVER_DUE } from './payments.ts';

export interface PeriodFilter {
  readonly from: Date;
  /** The period ends just before this time. */
  readonly to: Date;
  /** The tenant, or undefined for all tenants. */
  readonly tenant: string | undefined;
  /** The orders whose money has changed without their knowing. */
  readonly alsoChanged?: readonly string[];
}

export interface FeedPosition {
  readonly cursor: string | null;
  readonly unread: readonly string[];
}

export function createOrderPeriods(pool: pg.Pool, limits: Limits) {
  return {
    /** The orders placed in the period, and the earlier ones whose money changed in it. */
    async count({ from, to, tenant, alsoChanged = [] }: PeriodFilter): Promise<number> {
      return (
        (await pool.query<{ count: number }>(COUNT, [from, to, tenant, alsoChanged])).rows[0]
          ?.count ?? 0
      );
    },

    /** The IDs of the earlier orders that were refunded, disputed, resolved or found unreadable in the period, in descending order. */
    async changed(
      { from, to, tenant, alsoChanged = [] }: PeriodFilter,
      before: string | undefined,
      limit: number,
    ): Promise<string[]> {
      const values = [from, to, tenant, alsoChanged, before, limit];
      return (await pool.query<{ id: string }>(CHANGED_PAGE, values)).rows.map(({ id }) => id);
    },

    async byIdsOfAnyTenant(ids: readonly string[]): Promise<OrderRow[]> {
      const sql = `select ${orderColumns(limits)} from orders o where o.order_id = any($1) order by o.order_id desc`;
      return (await pool.query<Columns>(sql, [ids])).rows.map(toOrderRow);
    },

    /** The orders of all tenants whose money an operator has resolved since that time, oldest first. */
    async resolvedSince(from: Date): Promise<OrderRow[]> {
      const sql = `select ${orderColumns(limits)} from orders o where o.order_id = any(array(${RESOLVED})) order by o.order_id`;
      return (await pool.query<Columns>(sql, [from, 'infinity'])).rows.map(toOrderRow);
    },

    /** How far the workers have followed the change feed, and the payments that they have yet to read. */
    async feedPosition(): Promise<FeedPosition> {
      return (
        (await pool.query<FeedPosition>(FEED_POSITION)).rows[0] ?? { cursor: null, unread: [] }
      );
    },

    /** Those of the given orders that have refunds. */
    async withRefunds(ids: readonly string[]): Promise<{ tenant: string; id: string }[]> {
      return (await pool.query<{ tenant: string; id: string }>(WITH_REFUNDS, [ids])).rows;
    },
  };
}

const FEED_POSITION = `
  select cursor, array(select distinct order_id from payment_reads where due_at < ${NEVER_DUE}) as unread from payment_feed`;

const WITH_REFUNDS =
  'select distinct tenant, order_id as id from order_refunds where order_id = any($1)';

const OF_TENANT = 'from orders where ($3::text is null or tenant = $3)';

const PLACED = `${OF_TENANT} and created_at >= $1 and created_at < $2`;

const inPeriod = (time: string): string =>
  `((${time})::timestamptz >= $1 and (${time})::timestamptz < $2)`;

/**
 * The orders that may have a resolve, or a change at the provider, of the period inside their JSON. The IDs are an
 * array, so that Postgres reads these rows by their key whatever it estimates.
 */
const isCandidate = (isResolve: boolean): string => `order_id = any(array(
  select order_id from order_money_times where is_resolve = ${isResolve} and ${inPeriod('at')}))`;

const CHANGED_PAYMENTS = `(select * from order_payments where ${isCandidate(false)}) as changed`;
const SETTLED_PAYMENTS = `(select * from order_payments where ${isCandidate(true)}) as payment`;

/** Only their orders can have `settled_refunds`. */
const FAILED_REFUNDS = `
  select order_id from order_refunds where ${isCandidate(true)} and (status = 'cancelled' or failed_later_at is not null)
  union
  select order_id from ${SETTLED_PAYMENTS} where view @> '{"providerRefunds": [{"status": "failed"}]}'`;

const RESOLVED = `
  select coalesce((select order_id from order_refunds where refund_id = a.saga_id), a.saga_id) from operator_actions a
  where a.action = 'resolve' and a.step in ('payment', 'refund') and ${inPeriod('a.at')}
  union
  select order_id from ${SETTLED_PAYMENTS}, jsonb_array_elements(settlements) as settled where ${inPeriod(`settled ->> 'at'`)}
  union
  select order_id from (${FAILED_REFUNDS}) as failed,
    jsonb_array_elements((select settled_refunds from orders o where o.order_id = failed.order_id)) as settled
  where ${inPeriod(`settled ->> 'at'`)}`;

const CHANGED = `${OF_TENANT} and created_at < $1 and order_id = any(array(
  select order_id from order_refunds where ${inPeriod('created_at')} or ${inPeriod('failed_later_at')}
  union
  select order_id from ${CHANGED_PAYMENTS}, jsonb_array_elements(view -> 'providerRefunds') as refund
  where ${inPeriod(`refund ->> 'createdAt'`)} or ${inPeriod(`seen_at ->> concat(refund ->> 'id', ':failed')`)}
  union
  select order_id from ${CHANGED_PAYMENTS}, unnest(dispute_changed_at) as changed_at where ${inPeriod('changed_at')}
  union
  ${RESOLVED}
  union
  select order_id from payment_reads where due_at = ${NEVER_DUE} and ${inPeriod('created_at')}
  union
  select unnest($4::text[])))`;

const COUNT = `select ((select count(*) ${PLACED}) + (select count(*) ${CHANGED}))::int as count`;

const CHANGED_PAGE = `
  select order_id as id ${CHANGED} and ($5::text is null or order_id < $5) order by 1 desc limit $6`;
