/** What `doctor` and the metrics read of the open orders of all tenants. */
import type pg from 'pg';
import { failingCallsOf } from '../../domain/failing-calls.ts';
import type { FailingCall } from '../../domain/failing-calls.ts';
import type { Queryable } from '../../util/queryable.ts';
import { notedStepsOf } from '../steps.ts';
import type { NotedRow } from '../steps.ts';
import { isOpen } from './attention.ts';
import { PLAN } from './plan.ts';

const WITH_NOTED_ERROR = `
  select order_id as id, status, ${PLAN} as plan, steps, step_notes as "stepNotes" from orders o
  where ${isOpen('o')} and step_notes @? '$.* ? (exists(@.lastError) || exists(@.compensationLastError))'
  order by created_at`;

const WITH_OPEN_WORK = `
  select given.id from unnest($1::text[]) as given (id)
  where exists (select from orders o where o.order_id = given.id and ${isOpen('o')})
    or exists (select from order_refunds r where r.order_id = given.id and ${isOpen('r')})
    or exists (select from webhook_events v join webhook_deliveries d using (event_id)
      where v.order_id = given.id and d.status = 'pending')`;

export interface FailingOrder extends FailingCall {
  readonly orderId: string;
}

/** Each failing call, oldest order first. */
export async function readFailingCalls(db: Queryable): Promise<readonly FailingOrder[]> {
  const { rows } = await db.query<NotedRow>(WITH_NOTED_ERROR);
  return rows.flatMap((row) =>
    failingCallsOf(row.status, notedStepsOf(row)).map((call) => ({ ...call, orderId: row.id })),
  );
}

/** Those of the orders that are open, or have an open refund or a pending webhook delivery. */
export async function withOpenWork(
  pool: pg.Pool,
  orderIds: readonly string[],
): Promise<ReadonlySet<string>> {
  const { rows } = await pool.query<{ id: string }>(WITH_OPEN_WORK, [orderIds]);
  return new Set(rows.map(({ id }) => id));
}
