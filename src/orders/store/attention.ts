/** The SQL of `attention`, for documents, lists, metrics and `doctor`. */
import pg from 'pg';
import type { Attention } from '../../domain/attention.ts';
import { WORKFLOW_NOTE } from '../../saga/internal/index.ts';
import { ATTEMPT_OVERHEAD_MS, isFinal, stepOf, waitDeadlineMs } from '../../saga/model/index.ts';
import type { Limits, SagaDefinition } from '../../saga/model/index.ts';
import type { SagaRow } from '../../saga/postgres/index.ts';
import { hasCompensation, orderSaga } from '../../workflows/order-saga.ts';
import { refundSaga } from '../../workflows/refund-saga.ts';
import { PLAN } from './plan.ts';

/** The time that a workflow gets, beyond the deadlines of its calls, to run its tasks and store its progress. */
const MARGIN_MS = 15_000;

/** What a service that returns only 429 gets. A backlog may take longer still, which an operator must see. */
const DEADLINES_PER_STEP = 3;

/**
 * If ANALYZE has sampled no open row, Postgres can estimate the `not in` of `orders_open` at a quarter of the table.
 * These two parts match `orders_status_created` and `orders_attention_created` too, whose estimates are right.
 * One list of all three would match neither, and Postgres would read all of `orders_tenant_status_created`.
 */
export const isOpen = (row: string): string =>
  `(${row}.status in ('processing', 'compensating') or ${row}.status = 'needs_attention')`;

const WAITING_STEP = `'$[*] ? (exists(@.waitingSince) && !exists(@.endedAt))'`;

export const isWaitingRow = (row: string): string => `${row}.steps @? ${WAITING_STEP}`;

/** Returns the SQL equivalent of `declaredNameOf`. */
const declaredName = (name: string): string => `split_part(${name}, '#', 1)`;

const asJson = (value: object): string => `${pg.escapeLiteral(JSON.stringify(value))}::jsonb`;

const WITHOUT_COMPENSATION = Object.keys(orderSaga.steps).filter((name) => !hasCompensation(name));

/** How many compensations the order `o` has. */
const COMPENSATIONS = `(
  select count(*) from unnest(${PLAN}) as step where not ${asJson(WITHOUT_COMPENSATION)} ? ${declaredName('step')})`;

export const interval = (ms: number | string): string => `(${ms}) * interval '1 millisecond'`;

/** The SQL of how long an order may wait at the step that it waits for. A stored step may lack `expiresAt`. */
export function orderWaitMs(row: string, limits: Limits): string {
  const byStep = Object.keys(orderSaga.steps).map(
    (name) => [name, waitDeadlineMs(stepOf(orderSaga, name).wait, limits)] as const,
  );
  const field = (name: string): string =>
    `(jsonb_path_query_first(${row}.steps, ${WAITING_STEP}) ->> '${name}')`;
  return `case when ${field('expiresAt')} is not null
    then extract(epoch from ${field('expiresAt')}::timestamptz - ${field('waitingSince')}::timestamptz)::float8 * 1000
    else coalesce((${asJson(Object.fromEntries(byStep))} ->> ${declaredName(field('name'))})::float8,
      ${waitDeadlineMs(undefined, limits)}) end`;
}

/** The array of the order's own values, for the alias `o`. @param at the SQL of the time at which it is judged. */
export function attentionOfOrder(limits: Limits, at = 'now()'): string {
  const deadlineMs = callMs(limits.stepDeadlineMs, limits);
  const stepMs = DEADLINES_PER_STEP * deadlineMs;
  const compensationMs = callMs(limits.attentionAfterSeconds * 1_000, limits);
  // A poll may be in flight at the wait's deadline, and one more follows it. The end of the wait is stored.
  // The read of the payment before the commit has a deadline too.
  const allowedMs = `case
    when o.status = 'compensating' then ${COMPENSATIONS} * ${compensationMs}
    when ${isWaitingRow('o')} then ${orderWaitMs('o', limits)} + ${2 * stepMs}
    else cardinality(${PLAN})::bigint * ${stepMs} + ${deadlineMs} end`;
  return valuesOf('o', 'compensation-stuck', allowedMs, at);
}

/** The array of a refund's values, for the alias `r`. */
function attentionOfRefund(limits: Limits): string {
  const stepMs = callMs(limits.attentionAfterSeconds * 1_000, limits);
  // The row may show a wait until the refund ends, so the later steps count too.
  const allowedMs = `cardinality(r.plan)::bigint * ${stepMs}
    + case when ${isWaitingRow('r')} then ${longestWaitMs(refundSaga, limits) + stepMs} else 0 end`;
  return valuesOf('r', 'refund-stuck', allowedMs, 'now()');
}

/** `moneyOf` gives the amount that is owed. A refund takes it from the moment of its admission, unless it fails. */
export const MONEY_KEPT = `(
  select * from (
    select p.order_id, k.currency, p.owed_minor - (
      select coalesce(sum(r.amount_minor), 0) from order_refunds r
      where r.order_id = p.order_id and r.status <> 'cancelled' and r.failed_later_at is null) as amount_minor
    from order_payments p join orders k using (order_id) where p.owed_minor > 0 and k.status = 'cancelled'
  ) owed where amount_minor > 0) kept`;

/** The condition of the index `order_payments_returned`. */
const HAS_RETURNED_REFUND = `view @? '$.providerRefunds[*].returnedReason'`;

/** The sorted values of an order's saga and its refunds, for the alias `o`. `toOrderRow` adds those that follow from its payment. */
export const attentionList = (limits: Limits): string => `array(
  select unnest(${attentionOfOrder(limits)}) as attention
  union select unnest(${attentionOfRefund(limits)}) from order_refunds r where r.order_id = o.order_id
  order by 1)`;

/**
 * A table with `order_id` and `attention` for each order and each refund that needs an operator. It reads only open
 * rows, cancelled orders that have owed money, payments with a returned refund or an overpayment, and what `checkAccounts` has
 * stored. A refund is in it even if its order's row is missing, as it may be after a restore.
 */
export const attentionCases = (limits: Limits): string => `(
  select o.order_id, unnest(${attentionOfOrder(limits)}) as attention from orders o where ${isOpen('o')}
  union all
  select r.order_id, unnest(${attentionOfRefund(limits)}) from order_refunds r where ${isOpen('r')}
  union all
  select order_id, 'money-kept' from ${MONEY_KEPT}
  union all
  select order_id, 'refund-returned' from order_payments where ${HAS_RETURNED_REFUND}
  union all
  select order_id, 'overpaid' from order_payments where is_overpaid
  union all
  select order_id, attention from account_attention) cases`;

/** A saga is overdue if its workflow has stopped, or if its row has not changed for `allowedMs`. A stuck one has no deadline. */
const valuesOf = (
  row: string,
  stuck: Attention,
  allowedMs: string,
  at: string,
): string => `array_remove(array[
  case when ${row}.status = 'needs_attention' then '${stuck}' end,
  case when not ${isOpen(row)} then null
    when ${row}.step_notes @? '$."${WORKFLOW_NOTE}" ? (@.state == "stuck" && @.lastError != "")' then 'overdue'
    when ${row}.status <> 'needs_attention' and ${row}.updated_at + ${interval(`${allowedMs} + ${MARGIN_MS}`)} < ${at} then 'overdue'
  end], null)`;

/** Why the workflow of an order or a refund has stopped, by the same rule. */
export function workflowErrorOf({ status, stepNotes }: SagaRow): string | undefined {
  const note = stepNotes?.[WORKFLOW_NOTE];
  return !isFinal(status) && note?.state === 'stuck' && note.lastError ? note.lastError : undefined;
}

/** The longest that a call can take. Its last attempt may begin at the deadline, as it does after a local attempt. */
const callMs = (deadlineMs: number, { stepTimeoutMs }: Limits): number =>
  deadlineMs + Math.min(stepTimeoutMs, deadlineMs) + ATTEMPT_OVERHEAD_MS;

const longestWaitMs = ({ steps }: Pick<SagaDefinition<never>, 'steps'>, limits: Limits): number =>
  Math.max(...Object.values(steps).map(({ wait }) => (wait ? waitDeadlineMs(wait, limits) : 0)));
