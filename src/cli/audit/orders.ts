/** Reads the orders of an audit, a page at a time. */
import type pg from 'pg';
import { createOrderLists } from '../../orders/store/order-lists.js';
import type { ListPosition, OrderPage } from '../../orders/store/order-lists.js';
import { orderColumns, toOrderRow } from '../../orders/store/order-rows.js';
import type { OrderRow } from '../../orders/store/order-rows.js';
import type { RefundRow } from '../../orders/store/refund-rows.js';
import { createRefundStore } from '../../orders/store/refunds.js';
import type { Limits } from '../../saga/model/index.js';
import type { Columns } from '../../saga/postgres/index.js';
import { readFrom } from '../read-from.js';
import type { Period } from './period.js';

/** Bounds the memory. Each page also starts a new list of the provider's payments, so it is several times their 100. */
const PAGE_SIZE = 500;

export interface Scope extends Period {
  /** Undefined for all tenants. */
  readonly tenant: string | undefined;
}

export interface Page {
  readonly orders: readonly OrderRow[];
  /** When most of their payments were made. The pages' periods add up to the audit's, without an overlap. */
  readonly paidIn: Period | undefined;
}

export type AuditedOrders = ReturnType<typeof createAuditedOrders>;

/** Each method throws a CommandFailure if Postgres is down. */
export function createAuditedOrders(pool: pg.Pool, limits: Limits, { from, to, tenant }: Scope) {
  const query = async <Row extends object>(sql: string, values: unknown[]): Promise<Row[]> =>
    (await readFrom('Postgres', pool.query<Row>(sql, values))).rows;
  const byIds = async (ids: readonly string[]): Promise<OrderRow[]> => {
    const sql = `select ${orderColumns(limits)} from orders o where o.order_id = any($1) order by o.order_id desc`;
    return (await query<Columns>(sql, [ids])).map(toOrderRow);
  };

  async function* placed(): AsyncGenerator<Page> {
    const lists = createOrderLists(pool, limits);
    const filter = { tenant, createdFrom: from, createdBefore: to };
    let after: ListPosition | undefined;
    let end = to;
    do {
      const { orders, next }: OrderPage = await readFrom(
        'Postgres',
        lists.page(filter, after, PAGE_SIZE),
      );
      // A whole second, because Stripe's times have no fraction.
      const oldestMs = next === undefined ? 0 : Number(next.createdAtUs / 1_000_000n) * 1_000;
      const start = new Date(Math.max(from.getTime(), oldestMs));
      yield { orders, paidIn: start < end ? { from: start, to: end } : undefined };
      after = next;
      end = start;
    } while (after !== undefined);
  }

  async function* refunded(): AsyncGenerator<Page> {
    const sql = `select order_id as id ${REFUNDED} and ($4::text is null or order_id < $4) order by 1 desc limit $5`;
    for (let last: string | undefined; ;) {
      const rows = await query<{ id: string }>(sql, [from, to, tenant, last, PAGE_SIZE]);
      yield { orders: await byIds(rows.map(({ id }) => id)), paidIn: undefined };
      last = rows[PAGE_SIZE - 1]?.id;
      if (last === undefined) return;
    }
  }

  return {
    /** Of any tenant and time. */
    byIds,

    async count(): Promise<number> {
      const sql = `select ((select count(*) ${PLACED}) + (select count(*) ${REFUNDED}))::int as count`;
      return (await query<{ count: number }>(sql, [from, to, tenant]))[0]?.count ?? 0;
    },

    /** The orders placed in the period, newest first, and then the earlier ones that were refunded in it. */
    async *pages(): AsyncGenerator<Page> {
      yield* placed();
      yield* refunded();
    },

    /** @returns by order ID, for the orders that have refunds. */
    async refundsOf(orders: readonly OrderRow[]): Promise<Map<string, readonly RefundRow[]>> {
      const sql =
        'select distinct tenant, order_id as id from order_refunds where order_id = any($1)';
      const store = createRefundStore(pool);
      const refunds = new Map<string, readonly RefundRow[]>();
      for (const one of await query<{ tenant: string; id: string }>(sql, [
        orders.map(({ id }) => id),
      ])) {
        refunds.set(one.id, await readFrom('Postgres', store.ofOrder(one.tenant, one.id)));
      }
      return refunds;
    },
  };
}

const OF_TENANT = 'from orders where ($3::text is null or tenant = $3)';

const PLACED = `${OF_TENANT} and created_at >= $1 and created_at < $2`;

const REFUNDED = `${OF_TENANT} and created_at < $1 and order_id in (
  select order_id from order_refunds
  where (created_at >= $1 and created_at < $2) or (failed_later_at >= $1 and failed_later_at < $2)
  union
  select order_id from order_payments, jsonb_array_elements(view -> 'providerRefunds') as refund
  where (refund ->> 'createdAt')::timestamptz >= $1 and (refund ->> 'createdAt')::timestamptz < $2)`;
