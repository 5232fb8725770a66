import { documentOfRow } from '../orders/documents.ts';
import type { RefundDocument, TemporalUi } from '../orders/documents.ts';
import { documentOfRefund } from '../orders/refund-documents.ts';
import {
  refundsIn,
  selectOrder,
  snapshotColumns,
  toOrderRow,
  withPayment,
} from '../orders/store/order-rows.ts';
import {
  moneyStepOf,
  paymentIn,
  REFUND_COLUMNS,
  toRefundRow,
} from '../orders/store/refund-rows.ts';
import { WORKFLOW_NOTE } from '../saga/internal/index.ts';
import type { Limits } from '../saga/model/index.ts';
import type { Columns } from '../saga/postgres/index.ts';
import type { PendingDelivery, Query } from './queue.ts';

/** A saga that writes an event has gone on, although the reconciler may not have cleared its workflow's error yet. */
const readSnapshot = (table: string, columns: string): string => `
  select ${columns}, v.snapshot -> 'payment' as payment, v.created_at as event_created_at, v.xmin::text as event_version
  from webhook_events v, jsonb_populate_record(null::${table}, v.snapshot #- '{step_notes,${WORKFLOW_NOTE}}') o
  where v.event_id = $1 and v.body is null`;

/** Saves a body only if the row is unchanged, because a redaction may have erased what the body was rendered from. */
const SAVE_BODY = `
  update webhook_events set body = $2, snapshot = null where event_id = $1 and xmin::text = $3 returning 1`;

const READ_BODY = 'select body from webhook_events where event_id = $1';

/**
 * Renders an event's body from its snapshot and stores it. The first stored body wins, so all attempts send the same
 * bytes, also after an upgrade.
 *
 * @returns undefined if the event has been purged.
 */
export async function renderBody(
  query: Query,
  ui: TemporalUi,
  limits: Limits,
  { eventId, type }: Pick<PendingDelivery, 'eventId' | 'type'>,
): Promise<string | undefined> {
  const isRefund = type.startsWith('refund.');
  const sql = isRefund
    ? readSnapshot('order_refunds', REFUND_COLUMNS)
    : readSnapshot('orders', snapshotColumns(limits, 'v.created_at'));
  const [row] = await query<Columns>(sql, [eventId]);
  if (row === undefined) return (await query<{ body: string }>(READ_BODY, [eventId]))[0]?.body;
  const data = isRefund
    ? await refundOfSnapshot(query, ui, limits, row)
    : documentOfRow(ui, toOrderRow(row));
  const body = JSON.stringify({ type, timestamp: row['event_created_at'], data });
  const saved = await query(SAVE_BODY, [eventId, body, row['event_version']]);
  return saved.length > 0 ? body : renderBody(query, ui, limits, { eventId, type });
}

/** What to do about a stuck refund depends on the order's other refunds, which its snapshot lacks. */
async function refundOfSnapshot(
  query: Query,
  ui: TemporalUi,
  limits: Limits,
  snapshot: Columns,
): Promise<RefundDocument> {
  const refund = toRefundRow(snapshot);
  const isStuck = moneyStepOf(refund)?.state === 'stuck';
  const [row] = isStuck ? await query<Columns>(selectOrder(limits), [refund.input.orderId]) : [];
  if (row === undefined) return documentOfRefund(ui, refund);
  const refunds = refundsIn(row).map((one) => (one.id === refund.id ? refund : one));
  return documentOfRefund(ui, refund, withPayment(toOrderRow(row), refunds, paymentIn(snapshot)));
}
