/** Deliveries as a tenant sees them. */
import type pg from 'pg';
import type { EventType } from './endpoints.js';

export const DELIVERY_STATUSES = ['pending', 'succeeded', 'failed'] as const;

export interface Delivery {
  readonly id: string;
  readonly eventId: string;
  readonly type: EventType;
  readonly endpointId: string;
  readonly url: string;
  readonly orderId: string;
  readonly status: (typeof DELIVERY_STATUSES)[number];
  readonly attempts: number;
  readonly lastStatusCode: number | null;
  readonly lastError: string | null;
  readonly createdAt: Date;
  readonly lastAttemptAt: Date | null;
}

export interface DeliveryPage {
  readonly deliveries: readonly Delivery[];
  /** The id of the page's last delivery, if more follow. */
  readonly nextCursor: string | null;
}

export interface Deliveries {
  /** Newest first. */
  ofEndpoint(
    tenant: string,
    endpointId: string,
    cursor: string | undefined,
    limit: number,
  ): Promise<DeliveryPage>;
  /** Oldest first, including those of the order's refunds. */
  ofOrder(tenant: string, orderId: string): Promise<Delivery[]>;
  /** Queues the delivery again and enables its endpoint. @returns undefined if the tenant has no such delivery. */
  resend(tenant: string, endpointId: string, deliveryId: string): Promise<Delivery | undefined>;
}

const select = (deliveries: string): string => `
  select d.delivery_id as id, d.event_id as "eventId", v.type, d.endpoint_id as "endpointId", e.url,
    v.order_id as "orderId", d.status, d.attempts, d.last_status_code as "lastStatusCode",
    d.last_error as "lastError", d.created_at as "createdAt", d.last_attempt_at as "lastAttemptAt"
  from ${deliveries} d join webhook_events v using (event_id) join webhook_endpoints e using (endpoint_id)
  where e.tenant = $1`;

const OF_ENDPOINT = `${select('webhook_deliveries')} and d.endpoint_id = $2
  and ($3::text is null or (d.created_at, d.delivery_id) <
    ((select created_at from webhook_deliveries where endpoint_id = $2 and delivery_id = $3), $3))
  order by d.created_at desc, d.delivery_id desc limit $4`;

const OF_ORDER = `${select('webhook_deliveries')} and v.order_id = $2 order by d.created_at, d.delivery_id`;

const RESEND = `
  with resent as (
    update webhook_deliveries d set status = 'pending', round = round + 1, round_attempts = 0, overdue_at = null
    from webhook_endpoints e
    where e.tenant = $1 and e.endpoint_id = $2 and e.status <> 'deleted' and d.endpoint_id = $2 and d.delivery_id = $3
    returning d.*
  ),
  enabled as (
    update webhook_endpoints set status = 'enabled', paused_until = null
    where endpoint_id = $2 and status <> 'deleted' and exists (select from resent)
  )
  ${select('resent')}`;

export function createDeliveries(pool: pg.Pool): Deliveries {
  const query = async (sql: string, ...values: unknown[]): Promise<Delivery[]> =>
    (await pool.query<Delivery>(sql, values)).rows;
  return {
    ofEndpoint: async (tenant, endpointId, cursor, limit) => {
      const rows = await query(OF_ENDPOINT, tenant, endpointId, cursor, limit + 1);
      const deliveries = rows.slice(0, limit);
      const last = rows.length > limit ? deliveries.at(-1) : undefined;
      return { deliveries, nextCursor: last?.id ?? null };
    },
    ofOrder: (tenant, orderId) => query(OF_ORDER, tenant, orderId),
    resend: async (tenant, endpointId, id) => (await query(RESEND, tenant, endpointId, id))[0],
  };
}
