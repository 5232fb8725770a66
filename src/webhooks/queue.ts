/** The workers' statements on deliveries. They serve all tenants, and any number of workers may run them at once. */
import type pg from 'pg';
import type { DeliveryRef } from '../workflows/deliver-webhook.js';
import type { Attempt } from './send.js';
import { SLOTS_PER_ENDPOINT } from './slots.js';

export type Query = <Row extends pg.QueryResultRow>(
  sql: string,
  values?: unknown[],
) => Promise<Row[]>;

export interface PendingDelivery {
  readonly eventId: string;
  readonly type: string;
  /** Null before the event's first attempt. */
  readonly body: string | null;
  readonly url: string;
  readonly secrets: readonly string[];
  readonly roundAttempts: number;
}

export interface TakenDelivery extends DeliveryRef {
  readonly orderId: string;
  /** The event's type. */
  readonly type: string;
}

export interface Queue {
  /** Takes the deliveries whose workflows should be started. One that is not attempted soon is taken again. */
  take(): Promise<TakenDelivery[]>;
  /** @returns undefined if nothing should be sent. */
  read(delivery: DeliveryRef): Promise<PendingDelivery | undefined>;
  /** @param retryInMs undefined if the delivery ends with this attempt. */
  record(delivery: DeliveryRef, attempt: Attempt, retryInMs: number | undefined): Promise<void>;
  giveUp(delivery: DeliveryRef): Promise<void>;
  /** Fails a batch of the pending deliveries of disabled and deleted endpoints. */
  endOrphans(): Promise<void>;
  /** Deletes a batch of old events with their deliveries. @returns whether there may be more. */
  purge(): Promise<boolean>;
}

export const GONE = 410;

const RETENTION = `interval '30 days'`;
const BATCH = 500;

/** Longer than an attempt may take. */
const GRACE = `interval '20 seconds'`;

/** After this many failures in a row, each further one holds the endpoint's new deliveries back in Postgres. */
const PAUSE_AFTER_FAILURES = 50;

const QUEUED = `status = 'pending' and overdue_at is null`;
const STARTED = `status = 'pending' and overdue_at is not null`;

/** Each endpoint has only a few first attempts open at once, so a backlog waits here and not in Temporal. */
const TAKE = `
  with queued as (
    select delivery_id from webhook_endpoints e, lateral (
      select delivery_id from webhook_deliveries where endpoint_id = e.endpoint_id and ${QUEUED}
      order by created_at
      limit greatest(0, ${SLOTS_PER_ENDPOINT} - (
        select count(*) from webhook_deliveries where endpoint_id = e.endpoint_id and ${STARTED} and round_attempts = 0))
      for update skip locked
    ) d
    where e.status = 'enabled' and (e.paused_until is null or e.paused_until <= now())
    limit 100
  ),
  overdue as (
    select delivery_id from webhook_deliveries where ${STARTED} and overdue_at <= now()
    order by overdue_at limit 20 for update skip locked
  )
  update webhook_deliveries d set overdue_at = now() + ${GRACE} from webhook_events v
  where delivery_id = any (array(table queued union all table overdue)) and v.event_id = d.event_id
  returning delivery_id as "deliveryId", endpoint_id as "endpointId", round, v.order_id as "orderId", v.type`;

const READ = `
  select event_id as "eventId", v.type, v.body, e.url, d.round_attempts as "roundAttempts", e.secret || array(
    select secret from jsonb_to_recordset(e.old_secrets) as rotated (secret text, "expiresAt" timestamptz)
    where "expiresAt" > now()) as secrets
  from webhook_deliveries d join webhook_events v using (event_id) join webhook_endpoints e using (endpoint_id)
  where d.delivery_id = $1 and d.round = $2 and d.status = 'pending' and e.status = 'enabled'`;

const RECORD = `
  with recorded as (
    update webhook_deliveries set attempts = attempts + 1, round_attempts = round_attempts + 1,
      last_attempt_at = now(), last_status_code = $3, last_error = $4::text,
      overdue_at = now() + $5::integer * interval '1 millisecond' + ${GRACE},
      status = case when $4 is null then 'succeeded' when $5 is null then 'failed' else status end
    where delivery_id = $1 and round = $2 and status <> 'succeeded'
    returning endpoint_id
  )
  update webhook_endpoints e set
    failures = case when $4 is null then 0 else failures + 1 end,
    paused_until = case when $4 is not null and failures + 1 >= ${PAUSE_AFTER_FAILURES} then now() + ${GRACE} end,
    status = case when $3 = ${GONE} then 'disabled' else status end
  from recorded where e.endpoint_id = recorded.endpoint_id and e.status = 'enabled' and ($4 is not null or failures > 0)`;

const GIVE_UP = `
  update webhook_deliveries set status = 'failed' where delivery_id = $1 and round = $2 and status = 'pending'`;

const endOrphans = (state: string): string => `
  update webhook_deliveries d set status = 'failed', last_error = 'The endpoint was ' || orphan.status || '.'
  from (
    select delivery_id, e.status from webhook_endpoints e, lateral (
      select delivery_id from webhook_deliveries where endpoint_id = e.endpoint_id and ${state}
      limit ${BATCH} for update skip locked
    ) pending
    where e.status <> 'enabled' limit ${BATCH}
  ) orphan
  where d.delivery_id = orphan.delivery_id`;

const PURGE = `
  with endpoints as (
    delete from webhook_endpoints e where status = 'deleted' and created_at < now() - ${RETENTION}
      and not exists (select from webhook_deliveries where endpoint_id = e.endpoint_id)
  )
  delete from webhook_events where event_id = any (array(
    select event_id from webhook_events where created_at < now() - ${RETENTION}
    order by created_at limit ${BATCH} for update skip locked))
  returning 1`;

export function createQueue(query: Query): Queue {
  return {
    take: () => query<TakenDelivery>(TAKE),
    read: async ({ deliveryId, round }) =>
      (await query<PendingDelivery>(READ, [deliveryId, round]))[0],
    record: async ({ deliveryId, round }, { statusCode, error }, retryInMs) => {
      await query(RECORD, [deliveryId, round, statusCode, error, retryInMs]);
    },
    giveUp: async ({ deliveryId, round }) => {
      await query(GIVE_UP, [deliveryId, round]);
    },
    endOrphans: async () => {
      // Each state has its own index.
      for (const state of [QUEUED, STARTED]) await query(endOrphans(state));
    },
    purge: async () => (await query(PURGE)).length > 0,
  };
}
