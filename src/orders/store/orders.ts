import type pg from 'pg';
import type { Attention } from '../../domain/attention.ts';
import type { Limits, SagaStatus } from '../../saga/model/index.ts';
import { prepared } from '../../saga/internal/index.ts';
import type { Columns } from '../../saga/postgres/index.ts';
import {
  attentionCases,
  interval,
  isOpen,
  isWaitingRow,
  MONEY_KEPT,
  orderWaitMs,
} from './attention.ts';
import {
  orderColumns,
  REQUEST_COLUMNS,
  selectOrder,
  toOrderRequest,
  toOrderRow,
} from './order-rows.ts';
import type { OrderRequest, OrderRow } from './order-rows.ts';
import { NEVER_DUE } from './payments.ts';

export interface OpenOrderCount {
  readonly status: SagaStatus;
  readonly currency: string;
  readonly orders: number;
  readonly amountMinor: number;
  readonly oldestSeconds: number;
}

export interface AttentionCount {
  readonly attention: Attention;
  readonly orders: number;
  /** The orders and refunds that cause the value. One order may have several such refunds. */
  readonly sagas: number;
}

export interface MirrorHealth {
  /** What cancelled orders keep, in minor units by currency. */
  readonly kept: Readonly<Record<string, number>>;
  /** How far the change feed is behind: since it was last read, or since the oldest read of a known order was requested. */
  readonly lagSeconds: number;
}

export type OrderReader = ReturnType<typeof createOrderReader>;

/** Reads orders. Only the saga's store writes them. */
export function createOrderReader(pool: pg.Pool, limits: Limits) {
  const readOne = selectOrder(limits);
  const readMany = `select ${orderColumns(limits)} from orders o where o.order_id = any($1)`;
  const first = async (sql: string, values: unknown[]): Promise<OrderRow | undefined> =>
    (await pool.query<Columns>(prepared(sql, values))).rows.map(toOrderRow)[0];
  return {
    /** @returns undefined also for another tenant's order. */
    read: (tenant: string, orderId: string) =>
      first(`${readOne} and o.tenant = $2`, [orderId, tenant]),
    /** Reads an order for an operator. */
    readOfAnyTenant: (orderId: string) => first(readOne, [orderId]),
    /** Reads several orders of any tenant. A missing one is left out. */
    readMany: async (orderIds: readonly string[]): Promise<readonly OrderRow[]> =>
      (await pool.query<Columns>(prepared(readMany, [orderIds]))).rows.map(toOrderRow),
    /** The open orders of all tenants. It reads their index, and few rows unless many wait for a customer. */
    countByStatus: async (): Promise<readonly OpenOrderCount[]> =>
      (await pool.query<OpenOrderCount>(countByStatus(limits))).rows,
    /** Counts across all tenants. A value that no order has is left out. */
    countByAttention: async (): Promise<readonly AttentionCount[]> =>
      (await pool.query<AttentionCount>(countByAttention(limits))).rows,
    /** The names of the steps that the open orders of all tenants were placed with. */
    plannedSteps: async (): Promise<readonly string[]> =>
      (await pool.query<{ step: string }>(PLANNED_STEPS)).rows.map(({ step }) => step),
    /** The orders whose payment a recent read has found unreadable. A partial capture shows on its order instead. */
    withUnreadablePayment: async (days: number): Promise<readonly string[]> =>
      (await pool.query<{ id: string }>(UNREADABLE, [days])).rows.map(({ id }) => id),
    mirrorHealth: async (): Promise<MirrorHealth> =>
      (await pool.query<MirrorHealth>(MIRROR_HEALTH)).rows[0] ?? { kept: {}, lagSeconds: 0 },
  };
}

/** Cheaper than a reader's `read`, because it leaves out the refunds, the money and the attention. */
export async function readOrderRequest(
  pool: pg.Pool,
  tenant: string,
  orderId: string,
): Promise<OrderRequest | undefined> {
  const sql = `select ${REQUEST_COLUMNS} from orders o where o.order_id = $1 and o.tenant = $2`;
  return (await pool.query<Columns>(prepared(sql, [orderId, tenant]))).rows.map(toOrderRequest)[0];
}

const PLANNED_STEPS = `
  select distinct unnest(plan) as step from orders o where ${isOpen('o')} order by 1`;

const UNREADABLE = `
  select distinct order_id as id from payment_reads d join orders o using (order_id)
  where d.due_at = ${NEVER_DUE} and d.created_at > now() - $1 * interval '1 day' and o.captured_minor is null
  order by 1 desc`;

const MIRROR_HEALTH = `
  select (select coalesce(jsonb_object_agg(currency, total), '{}')
      from (select currency, sum(amount_minor) as total from ${MONEY_KEPT} group by currency) totals) as kept,
    extract(epoch from now() - least(f.read_at,
      (select min(d.created_at) from payment_reads d join orders using (order_id) where d.due_at < ${NEVER_DUE})))::float8 as "lagSeconds"
  from payment_feed f`;

const countByAttention = (limits: Limits): string => `
  select attention, count(distinct order_id)::int as orders, count(*)::int as sagas
  from ${attentionCases(limits)} group by attention order by attention`;

/**
 * An order counts from its creation until it waits, then from the wait's deadline, and then from the wait's end. Only
 * orders that were created before the oldest one that never waited can be older than it, so no others are read.
 * Without the lower bound, Postgres would expect a third of the table and not use the index.
 */
const processingSince = (limits: Limits): string => `
  select least(never_waited.since, (
    select min(w.updated_at + ${interval(`case when ${isWaitingRow('w')} then ${orderWaitMs('w', limits)} else 0 end`)})
    from orders w where w.status = 'processing'
      and w.created_at > '-infinity' and w.created_at < coalesce(never_waited.since, 'infinity')))
  from (select min(n.created_at) as since from orders n where n.status = 'processing' and n.steps is null) never_waited`;

/** The index has only the 32-bit amount, which is null if the amount is too large for it. */
const countByStatus = (limits: Limits): string => `
  select status, currency, count(*)::int as orders,
    (coalesce(sum(amount_minor), 0) + case when count(amount_minor) = count(*) then 0 else (
      select sum(amount_minor_64) from orders large
      where ${isOpen('large')} and large.amount_minor is null
        and large.status = o.status and large.currency = o.currency
    ) end)::float8 as "amountMinor",
    extract(epoch from now() - case status
      when 'processing' then least((${processingSince(limits)}), now())
      when 'compensating' then (select min(c.updated_at) from orders c where c.status = 'compensating')
      else min(created_at) end)::float8 as "oldestSeconds"
  from orders o where ${isOpen('o')}
  group by status, currency`;
