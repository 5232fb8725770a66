/** Reads the movements of one order, or of all orders that may have one in a period. */
import type pg from 'pg';
import { movementsOf } from '../../domain/account/index.ts';
import type { DisputeChange, EndedRefund, Movement } from '../../domain/account/index.ts';
import { pendingSteps, withNotes } from '../../saga/model/index.ts';
import type { Limits } from '../../saga/model/index.ts';
import { inTransaction } from '../../saga/postgres/index.ts';
import type { Columns } from '../../saga/postgres/index.ts';
import { refundSaga } from '../../workflows/refund-saga.ts';
import { notedStepsOf } from '../steps.ts';
import { isOpen } from './attention.ts';
import type { PeriodFilter } from './order-periods.ts';
import { orderColumns, refundsIn, toOrderRow } from './order-rows.ts';
import type { OrderRow } from './order-rows.ts';
import { moneyStepOf, toOwnRefund } from './refund-rows.ts';
import type { RefundRow } from './refund-rows.ts';

export interface OrderMovements {
  readonly order: OrderRow;
  readonly movements: readonly Movement[];
}

/** Bounds the memory. */
const PAGE_SIZE = 100;

export function createMovementStore(pool: pg.Pool, limits: Limits) {
  const select = `select ${orderColumns(limits)}, o.charged_at`;
  return {
    async ofOrder(tenant: string, orderId: string): Promise<readonly Movement[]> {
      const sql = `${select} from orders o where o.order_id = $1 and o.tenant = $2`;
      const [row] = (await pool.query<Columns>(sql, [orderId, tenant])).rows;
      return row === undefined ? [] : movementsIn(row).movements;
    },

    /** How many orders `ofPeriod` reads. */
    async count({ from, to, tenant }: PeriodFilter): Promise<number> {
      return (await pool.query<{ count: number }>(COUNT, [from, to, tenant])).rows[0]?.count ?? 0;
    },

    /** Passes on the orders a page at a time, each with its movements of the period. */
    ofPeriod: (
      { from, to, tenant }: PeriodFilter,
      onPage: (orders: readonly OrderMovements[]) => Promise<void>,
    ): Promise<void> =>
      inTransaction(pool, async (tx) => {
        const isInPeriod = ({ at }: Movement): boolean => from <= new Date(at) && new Date(at) < to;
        for (const [cursor, orders] of Object.entries(CURSORS)) {
          const declare = `declare ${cursor} no scroll cursor for ${select} ${orders}`;
          await tx.query(declare, [from, to, tenant]);
          for (let isFull = true; isFull;) {
            const { rows } = await tx.query<Columns>(`fetch ${PAGE_SIZE} from ${cursor}`);
            await onPage(
              rows.map(movementsIn).map(({ order, movements }) => ({
                order,
                movements: movements.filter(isInPeriod),
              })),
            );
            isFull = rows.length === PAGE_SIZE;
          }
        }
      }),
  };
}

function movementsIn(row: Columns): OrderMovements {
  const order = toOrderRow(row);
  const payment = row['payment'] as { readonly dispute_changes: readonly DisputeChange[] } | null;
  const chargedAt = (row['charged_at'] ?? undefined) as Date | undefined;
  const movements = movementsOf(
    { ...order, steps: notedStepsOf(order), chargedAt },
    refundsIn(row).map(toEndedRefund),
    order.payment,
    payment?.dispute_changes ?? [],
  );
  return { order, movements };
}

function toEndedRefund(row: RefundRow): EndedRefund {
  const steps = withNotes(row.steps ?? pendingSteps(refundSaga, row.id, row.plan), row);
  const step = moneyStepOf({ steps });
  const paidAt = step?.state === 'done' ? (step.endedAt ?? row.createdAt.toISOString()) : undefined;
  return { ...toOwnRefund(row), paidAt };
}

/**
 * `order_change_times` leaves out an order's first minute, and has the start of a transaction where a movement has a
 * later time, or one from Temporal's clock.
 */
const SINCE = `($1::timestamptz - interval '1 hour')`;

const OF_TENANT = '($3::text is null or o.tenant = $3)';

const PLACED = `from orders o where ${OF_TENANT} and o.created_at >= ${SINCE} and o.created_at < $2`;

/**
 * A redaction moves no money. One from before `account_since` counts all the same: it may be its order's last change from
 * before `order_change_times`, and so stand for all earlier ones.
 */
const IS_ONLY_REDACTION = `exists (
  select from orders redacted where redacted.order_id = o.order_id and redacted.redacted_at = o.changed_at
    and redacted.redacted_at > (select account_since from settings))`;

/**
 * The earlier orders that have changed since. There is no upper bound, because some have only their last change. What
 * workers have noted of an open saga is no change.
 */
const CHANGED = `
  from (
    select o.order_id from order_change_times o where o.changed_at >= ${SINCE} and o.created_at < ${SINCE} and ${OF_TENANT}
      and not ${IS_ONLY_REDACTION}
    union select o.order_id from orders o where ${isOpen('o')}
    union select r.order_id from order_refunds r where ${isOpen('r')}
  ) as changed, lateral (select * from orders o where o.order_id = changed.order_id offset 0) o
  where ${OF_TENANT} and o.created_at < ${SINCE} and o.created_at < $2`;

/** Neither sorts whole rows, which would make the first page as slow as all others together. */
const CURSORS = {
  earlier: `${CHANGED} order by changed.order_id`,
  placed: `${PLACED} order by o.created_at, o.order_id`,
};

const COUNT = `select ((select count(*) ${CHANGED}) + (select count(*) ${PLACED}))::int as count`;
