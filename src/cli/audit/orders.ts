/** Reads the orders of an audit, a page at a time. */
import type pg from 'pg';
import { createOrderLists } from '../../orders/store/order-lists.ts';
import type { ListPosition, OrderPage } from '../../orders/store/order-lists.ts';
import { createOrderPeriods } from '../../orders/store/order-periods.ts';
import type { FeedPosition, PeriodFilter } from '../../orders/store/order-periods.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import type { RefundRow } from '../../orders/store/refund-rows.ts';
import { createRefundStore } from '../../orders/store/refunds.ts';
import type { Limits } from '../../saga/model/index.ts';
import { readFrom } from '../read-from.ts';
import type { Period } from './period.ts';

/** Bounds the memory. Each page also starts a new list of the provider's payments, so it is several times their 100. */
const PAGE_SIZE = 500;

export interface Page {
  readonly orders: readonly OrderRow[];
  /** When most of their payments were made. The pages' periods add up to the audit's, without an overlap. */
  readonly paidIn: Period | undefined;
}

export type AuditedOrders = ReturnType<typeof createAuditedOrders>;

/** Each method throws a CommandFailure if Postgres is down. */
export function createAuditedOrders(pool: pg.Pool, limits: Limits, scope: PeriodFilter) {
  const { from, to, tenant } = scope;
  const periods = createOrderPeriods(pool, limits);
  const byIds = (ids: readonly string[]): Promise<OrderRow[]> =>
    readFrom('Postgres', periods.byIdsOfAnyTenant(ids));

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

  async function* changed(alsoChanged: readonly string[]): AsyncGenerator<Page> {
    for (let last: string | undefined; ;) {
      const ids: string[] = await readFrom(
        'Postgres',
        periods.changed({ ...scope, alsoChanged }, last, PAGE_SIZE),
      );
      yield { orders: await byIds(ids), paidIn: undefined };
      last = ids[PAGE_SIZE - 1];
      if (last === undefined) return;
    }
  }

  return {
    /** Reads orders of any tenant and time. */
    byIds,

    feedPosition: (): Promise<FeedPosition> => readFrom('Postgres', periods.feedPosition()),

    count: (alsoChanged: readonly string[]): Promise<number> =>
      readFrom('Postgres', periods.count({ ...scope, alsoChanged })),

    /** The orders placed in the period, newest first, and then the earlier ones whose money changed in it. */
    async *pages(alsoChanged: readonly string[]): AsyncGenerator<Page> {
      yield* placed();
      yield* changed(alsoChanged);
    },

    /** @returns by order ID, for the orders that have refunds. */
    async refundsOf(orders: readonly OrderRow[]): Promise<Map<string, readonly RefundRow[]>> {
      const store = createRefundStore(pool);
      const refunds = new Map<string, readonly RefundRow[]>();
      for (const one of await readFrom(
        'Postgres',
        periods.withRefunds(orders.map(({ id }) => id)),
      )) {
        refunds.set(one.id, await readFrom('Postgres', store.ofOrder(one.tenant, one.id)));
      }
      return refunds;
    },
  };
}
