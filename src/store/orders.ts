import type pg from 'pg';
import type { SagaStatus } from '../saga/common/index.js';
import { prepared } from '../saga/postgres/index.js';
import type { Columns } from '../saga/postgres/index.js';
import { ORDER_COLUMNS, toOrderRow } from './order-rows.js';
import type { OrderRow } from './order-rows.js';

export interface OpenOrderCount {
  readonly status: SagaStatus;
  readonly currency: string;
  readonly orders: number;
  readonly amountMinor: number;
  readonly oldestSeconds: number;
}

export type OrderReader = ReturnType<typeof createOrderReader>;

/** Reads orders. Only the saga's store writes them. */
export function createOrderReader(pool: pg.Pool) {
  const first = async (sql: string, values: unknown[]): Promise<OrderRow | undefined> =>
    (await pool.query<Columns>(prepared(sql, values))).rows.map(toOrderRow)[0];
  return {
    /** @returns undefined also for another tenant's order. */
    read: (tenant: string, orderId: string) =>
      first(`${READ} and o.tenant = $2`, [orderId, tenant]),
    /** For operators. */
    readOfAnyTenant: (orderId: string) => first(READ, [orderId]),
    /** The open orders of all tenants. It reads their index, and few rows unless many wait for a customer. */
    countByStatus: async (): Promise<readonly OpenOrderCount[]> =>
      (await pool.query<OpenOrderCount>(COUNT_BY_STATUS)).rows,
  };
}

const READ = `select ${ORDER_COLUMNS} from orders o where o.order_id = $1`;

/** An order that waits for its customer is not late. One that has waited counts from the end of its wait. */
const OLDEST_AT_WORK = `
  select case when w.steps is null then w.created_at else w.updated_at end from orders w
  where w.status = 'processing' and (w.steps @? '$[*] ? (exists(@.waitingSince) && !exists(@.endedAt))') is not true
  order by w.created_at limit 1`;

/** The index has only the 32-bit amount, which is null if the amount is too large for it. */
const COUNT_BY_STATUS = `
  select status, currency, count(*)::int as orders,
    (coalesce(sum(amount_minor), 0) + case when count(amount_minor) = count(*) then 0 else (
      select sum(amount_minor_64) from orders large
      where large.status not in ('confirmed', 'cancelled') and large.amount_minor is null
        and large.status = o.status and large.currency = o.currency
    ) end)::float8 as "amountMinor",
    extract(epoch from now() - case status when 'processing' then coalesce((${OLDEST_AT_WORK}), now())
      else min(created_at) end)::float8 as "oldestSeconds"
  from orders o where status not in ('confirmed', 'cancelled')
  group by status, currency`;
