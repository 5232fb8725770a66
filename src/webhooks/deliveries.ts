/** Deliveries as a tenant sees them. */
import type pg from 'pg';
import type { EventType } from './endpoints.ts';
import { GRACE, RETENTION } from './queue.ts';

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
  readonly lastResponse: string | null;
  readonly nextAttemptAt: Date | null;
}

export interface DeliveryPage {
  readonly deliveries: readonly Delivery[];
  /** The id of the page's last delivery, if more follow. */
  readonly nextCursor: string | null;
}

export interface Deliveries {
  /** Lists an endpoint's deliveries, newest first. */
  ofEndpoint(
    tenant: string,
    endpointId: string,
    cursor: string | undefined,
    limit: number,
  ): Promise<DeliveryPage>;
  /** Lists an order's deliveries, oldest first, including those of the order's refunds. */
  ofOrder(tenant: string, orderId: string): Promise<Delivery[]>;
  /** Queues the delivery again and enables its endpoint. @returns undefined if the tenant has no such delivery. */
  resend(tenant: string, endpointId: string, deliveryId: string): Promise<Delivery | undefined>;
  /** Queues the stored events that the endpoint subscribes to and has not accepted. @returns how many. */
  recover(tenant: string, endpointId: string, since: Date): Promise<number>;
}

const select = (deliveries: string): string => `
  select d.delivery_id as id, d.event_id as "eventId", v.type, d.endpoint_id as "endpointId", e.url,
    v.order_id as "orderId", d.status, d.attempts, d.last_status_code as "lastStatusCode",
    d.last_error as "lastError", d.created_at as "createdAt", d.last_attempt_at as "lastAttemptAt",
    d.last_response as "lastResponse", case when d.status = 'pending' and e.status = 'enabled' and d.round_attempts > 0
      then d.overdue_at - ${GRACE} end as "nextAttemptAt"
  from ${deliveries} d join webhook_events v using (event_id) join webhook_endpoints e using (endpoint_id)
  where e.tenant = $1`;

const OF_ENDPOINT = `${select('webhook_deliveries')} and d.endpoint_id = $2
  and ($3::text is null or (d.created_at, d.delivery_id) <
    ((select created_at from webhook_deliveries where endpoint_id = $2 and delivery_id = $3), $3))
  order by d.created_at desc, d.delivery_id desc limit $4`;

const OF_ORDER = `${select('webhook_deliveries')} and v.order_id = $2 order by d.created_at, d.delivery_id`;

const NEW_ROUND = `status = 'pending', round = d.round + 1, round_attempts = 0`;

/** The delivery is overdue at once, so it does not wait for a backlog or a pause. */
const RESEND = `
  with resent as (
    update webhook_deliveries d set ${NEW_ROUND}, overdue_at = now()
    from webhook_endpoints e
    where e.tenant = $1 and e.endpoint_id = $2 and e.status <> 'deleted' and d.endpoint_id = $2 and d.delivery_id = $3
    returning d.*
  ),
  enabled as (
    update webhook_endpoints set status = 'enabled'
    where endpoint_id = $2 and status <> 'deleted' and exists (select from resent)
  )
  ${select('resent')}`;

/**
 * Recovers the events after the position ($3, $4), in a batch that is small enough for one statement. It leaves a
 * delivery that awaits its round's first attempt, so a repeated request sends nothing twice. An event lacks its
 * delivery if it was stored for another endpoint only.
 */
const RECOVER = `
  with batch as (
    select v.event_id, v.type, v.created_at from webhook_events v join webhook_endpoints e using (tenant)
    where tenant = $1 and e.endpoint_id = $2 and v.type = any (e.events)
      and (v.created_at, v.event_id) > ($3, $4) and v.created_at > now() - ${RETENTION}
      and (v.created_at >= e.created_at or exists (select from webhook_deliveries where event_id = v.event_id and endpoint_id = $2))
    order by v.created_at, v.event_id limit 1000
  ),
  queued as (
    insert into webhook_deliveries as d (delivery_id, event_id, endpoint_id, event_type, created_at)
    select webhook_id('del_', event_id || ':' || $2), event_id, $2, type, created_at from batch
    on conflict (delivery_id) do update set ${NEW_ROUND}, overdue_at = null
    where d.status = 'failed' or d.status = 'pending' and d.round_attempts > 0
    returning 1
  )
  select array[created_at::text, event_id] as position, (select count(*)::integer from queued) as count
  from batch order by created_at desc, event_id desc limit 1`;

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
    recover: async (tenant, endpointId, since) => {
      let total = 0;
      for (let position: unknown[] = [since, '']; ;) {
        const values = [tenant, endpointId, ...position];
        const [batch] = (await pool.query<{ position: string[]; count: number }>(RECOVER, values))
          .rows;
        if (batch === undefined) return total;
        total += batch.count;
        position = batch.position;
      }
    },
  };
}
