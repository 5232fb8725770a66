/** The orders that were placed or refunded in a period. */
import type pg from 'pg';
import type { Limits } from '../../saga/model/index.js';
import type { Columns } from '../../saga/postgres/index.js';
import { orderColumns, toOrderRow } from './order-rows.js';
import type { OrderRow } from './order-rows.js';

export interface PeriodFilter {
  readonly from: Date;
  /** Exclusive. */
  readonly to: Date;
  /** Undefined for all tenants. */
  readonly tenant: string | undefined;
}

export function createOrderPeriods(pool: pg.Pool, limits: Limits) {
  return {
    /** The orders placed in the period, and the earlier ones that were refunded in it. */
    async count({ from, to, tenant }: PeriodFilter): Promise<number> {
      return (await pool.query<{ count: number }>(COUNT, [from, to, tenant])).rows[0]?.count ?? 0;
    },

    /** The IDs of the earlier orders that were refunded in the period, in descending order. */
    async refunded(
      { from, to, tenant }: PeriodFilter,
      before: string | undefined,
      limit: number,
    ): Promise<string[]> {
      const values = [from, to, tenant, before, limit];
      return (await pool.query<{ id: string }>(REFUNDED_PAGE, values)).rows.map(({ id }) => id);
    },

    async byIdsOfAnyTenant(ids: readonly string[]): Promise<OrderRow[]> {
      const sql = `select ${orderColumns(limits)} from orders o where o.order_id = any($1) order by o.order_id desc`;
      return (await pool.query<Columns>(sql, [ids])).rows.map(toOrderRow);
    },

    /** Those of the given orders that have refunds. */
    async withRefunds(ids: readonly string[]): Promise<{ tenant: string; id: string }[]> {
      return (await pool.query<{ tenant: string; id: string }>(WITH_REFUNDS, [ids])).rows;
    },
  };
}

const WITH_REFUNDS =
  'select distinct tenant, order_id as id from order_refunds where order_id = any($1)';

const OF_TENANT = 'from orders where ($3::text is null or tenant = $3)';

const PLACED = `${OF_TENANT} and created_at >= $1 and created_at < $2`;

const REFUNDED = `${OF_TENANT} and created_at < $1 and order_id in (
  select order_id from order_refunds
  where (created_at >= $1 and created_at < $2) or (failed_later_at >= $1 and failed_later_at < $2)
  union
  select order_id from order_payments, jsonb_array_elements(view -> 'providerRefunds') as refund
  where (refund ->> 'createdAt')::timestamptz >= $1 and (refund ->> 'createdAt')::timestamptz < $2)`;

const COUNT = `select ((select count(*) ${PLACED}) + (select count(*) ${REFUNDED}))::int as count`;

const REFUNDED_PAGE = `
  select order_id as id ${REFUNDED} and ($4::text is null or order_id < $4) order by 1 desc limit $5`;
