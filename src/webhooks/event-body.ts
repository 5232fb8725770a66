import { documentOfRefund, documentOfRow } from '../orders/documents.js';
import type { TemporalUi } from '../orders/documents.js';
import type { Columns } from '../saga/postgres/index.js';
import { snapshotColumns, toOrderRow } from '../orders/store/order-rows.js';
import { REFUND_COLUMNS, toRefundRow } from '../orders/store/refund-rows.js';
import type { Limits } from '../saga/model/index.js';
import type { PendingDelivery, Query } from './queue.js';

const readSnapshot = (table: string, columns: string): string => `
  select ${columns}, v.snapshot -> 'payment' as payment, v.created_at as event_created_at
  from webhook_events v, jsonb_populate_record(null::${table}, v.snapshot) o
  where v.event_id = $1 and v.body is null`;

const SAVE_BODY = `
  update webhook_events set body = coalesce(body, $2), snapshot = null where event_id = $1 returning body`;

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
  { eventId, type }: PendingDelivery,
): Promise<string | undefined> {
  const isRefund = type.startsWith('refund.');
  const sql = isRefund
    ? readSnapshot('order_refunds', REFUND_COLUMNS)
    : readSnapshot('orders', snapshotColumns(limits, 'v.created_at'));
  const [row] = await query<Columns>(sql, [eventId]);
  const data =
    row && (isRefund ? documentOfRefund(ui, toRefundRow(row)) : documentOfRow(ui, toOrderRow(row)));
  const body = row && JSON.stringify({ type, timestamp: row['event_created_at'], data });
  const [saved] = await query<{ body: string | null }>(SAVE_BODY, [eventId, body]);
  return saved?.body ?? undefined;
}
