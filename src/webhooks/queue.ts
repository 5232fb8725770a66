/** The workers' statements on deliveries. They serve all tenants, and any number of workers may run them at once. */
import type pg from 'pg';
import type { Queryable } from '../util/queryable.ts';
import { MAX_RETRY_DELAY_MS } from '../workflows/deliver-webhook.ts';
import type { DeliveryRef } from '../workflows/deliver-webhook.ts';
import { EVENT_TYPES } from './endpoints.ts';
import { FAILING_AFTER, has, NEXT_DELIVERIES, QUEUED, STARTED } from './next-deliveries.ts';
import type { Attempt } from './send.ts';

export type Query = <Row extends pg.QueryResultRow>(
  sql: string,
  values?: unknown[],
) => Promise<Row[]>;

export const queryOf =
  (db: Queryable): Query =>
  async <Row extends pg.QueryResultRow>(sql: string, values?: unknown[]) =>
    (await db.query<Row>(sql, values)).rows;

export interface PendingDelivery {
  readonly eventId: string;
  readonly type: string;
  /** Null before the event's first attempt. */
  readonly body: string | null;
  readonly url: string;
  readonly credentials: string | null;
  /** Whether the endpoint keeps failing events of this type. */
  readonly isFailing: boolean;
  readonly secrets: readonly string[];
  readonly roundAttempts: number;
}

export interface TakenDelivery extends DeliveryRef, PendingDelivery {
  readonly orderId: string;
  /** Whether its endpoint is enabled. If not, `endOrphans` fails the delivery. */
  readonly isEnabled: boolean;
}

export interface Queue {
  /** Takes the deliveries that need a first attempt or may lack a workflow. One that is not attempted soon is taken again. */
  take(): Promise<TakenDelivery[]>;
  /** Has a delivery that got no slot for its first attempt taken again in a second. */
  postpone(delivery: DeliveryRef): Promise<void>;
  /** @returns undefined if nothing should be sent. */
  read(delivery: DeliveryRef): Promise<PendingDelivery | undefined>;
  /** @param retryInMs undefined if the delivery ends with this attempt. */
  record(delivery: DeliveryRef, attempt: Attempt, retryInMs: number | undefined): Promise<void>;
  giveUp(delivery: DeliveryRef): Promise<void>;
  /** The age of the oldest event that waits for its round's first attempt at an enabled endpoint, or 0. */
  oldestSeconds(): Promise<number>;
  /** Fails a batch of the pending deliveries of disabled and deleted endpoints. */
  endOrphans(): Promise<void>;
  /** Makes the deliveries overdue that were scheduled while the clock was ahead. */
  correctTimes(): Promise<void>;
  /** Deletes a batch of old events with their deliveries. @returns whether there may be more. */
  purge(): Promise<boolean>;
}

export const GONE = 410;

export const RETENTION = `interval '30 days'`;
const BATCH = 500;

/** Longer than an attempt may take. */
export const GRACE = `interval '20 seconds'`;

/** A `PendingDelivery`, from the delivery `d`, its event `v` and its endpoint `e`. */
const PENDING = `
  v.event_id as "eventId", v.type, v.body, e.url, e.credentials, d.round_attempts as "roundAttempts",
  exists (select from webhook_failures f
    where f.endpoint_id = d.endpoint_id and f.event_type = v.type and f.failures >= ${FAILING_AFTER}) as "isFailing",
  e.secret || array(
    select secret from jsonb_to_recordset(e.old_secrets) as rotated (secret text, "expiresAt" timestamptz)
    where "expiresAt" > now()) as secrets`;

const TAKE = `
  with queued as (${NEXT_DELIVERIES}),
  overdue as (
    select delivery_id from webhook_deliveries where ${STARTED} and overdue_at <= now()
    order by overdue_at limit 20 for update skip locked
  )
  update webhook_deliveries d set overdue_at = now() + ${GRACE} from webhook_events v, webhook_endpoints e
  where delivery_id = any (array(table queued union all table overdue))
    and v.event_id = d.event_id and e.endpoint_id = d.endpoint_id
  returning delivery_id as "deliveryId", d.endpoint_id as "endpointId", round, v.order_id as "orderId",
    e.status = 'enabled' as "isEnabled", ${PENDING}`;

const POSTPONE = `
  update webhook_deliveries set overdue_at = now() + interval '1 second'
  where delivery_id = $1 and round = $2 and round_attempts = 0`;

const READ = `
  select ${PENDING}
  from webhook_deliveries d join webhook_events v using (event_id) join webhook_endpoints e using (endpoint_id)
  where d.delivery_id = $1 and d.round = $2 and d.status = 'pending' and e.status = 'enabled'`;

/** A trigger counts the attempt in `webhook_failures`. */
const RECORD = `
  with recorded as (
    update webhook_deliveries set attempts = attempts + 1, round_attempts = round_attempts + 1,
      last_attempt_at = now(), last_status_code = $3, last_error = $4::text, last_response = $6,
      overdue_at = now() + $5::integer * interval '1 millisecond' + ${GRACE},
      status = case when $4 is null then 'succeeded' when $5 is null then 'failed' else status end
    where delivery_id = $1 and round = $2 and status <> 'succeeded'
    returning endpoint_id
  )
  update webhook_endpoints e set status = 'disabled', is_switched_off = false
  from recorded where e.endpoint_id = recorded.endpoint_id and e.status = 'enabled' and $3 = ${GONE}`;

const GIVE_UP = `
  update webhook_deliveries set status = 'failed' where delivery_id = $1 and round = $2 and status = 'pending'`;

const OLDEST_SECONDS = `
  select extract(epoch from now() - min(d.created_at))::float8 as seconds
  from webhook_endpoints e, lateral (
    (select created_at from webhook_deliveries where endpoint_id = e.endpoint_id and ${QUEUED} order by created_at limit 1)
    union all
    select created_at from webhook_deliveries where endpoint_id = e.endpoint_id and ${STARTED} and round_attempts = 0
  ) d
  where e.status = 'enabled'`;

/** The endpoint's lock keeps it from failing a delivery that a recovery has just queued. */
const endOrphans = (state: string): string => `
  update webhook_deliveries d set status = 'failed', last_error = 'The endpoint was ' || orphan.status || '.'
  from (
    select delivery_id, e.status from (
      select endpoint_id, status from webhook_endpoints e where status <> 'enabled' and ${has(state)} for share skip locked
    ) e, lateral (
      select delivery_id from webhook_deliveries where endpoint_id = e.endpoint_id and ${state}
      limit ${BATCH} for update skip locked
    ) pending
    limit ${BATCH}
  ) orphan
  where d.delivery_id = orphan.delivery_id`;

/** This reads every started delivery, so it is no part of `TAKE`, which runs many times a second. */
const CORRECT_TIMES = `
  update webhook_deliveries set overdue_at = now(),
    last_attempt_at = case when last_attempt_at > now() then now() else last_attempt_at end
  where delivery_id = any (array(
    select delivery_id from webhook_deliveries
    where ${STARTED} and case when round_attempts = 0 then overdue_at > clock_timestamp() + ${GRACE}
      else last_attempt_at > clock_timestamp()
        or overdue_at > clock_timestamp() + interval '${MAX_RETRY_DELAY_MS} milliseconds' + ${GRACE} end
    for update skip locked))`;

const PURGE = `
  with endpoints as (
    delete from webhook_endpoints e where status = 'deleted' and created_at < now() - ${RETENTION}
      and not exists (select from webhook_deliveries where endpoint_id = e.endpoint_id)
  ),
  failures as (delete from webhook_failures where last_failed_at < now() - ${RETENTION})
  delete from webhook_events where event_id = any (array(
    select event_id from webhook_events where created_at < now() - ${RETENTION}
    order by created_at limit ${BATCH} for update skip locked))
  returning 1`;

export function createQueue(query: Query): Queue {
  return {
    take: () => query<TakenDelivery>(TAKE, [EVENT_TYPES]),
    postpone: async ({ deliveryId, round }) => {
      await query(POSTPONE, [deliveryId, round]);
    },
    read: async ({ deliveryId, round }) =>
      (await query<PendingDelivery>(READ, [deliveryId, round]))[0],
    record: async ({ deliveryId, round }, { statusCode, error, response }, retryInMs) => {
      await query(RECORD, [deliveryId, round, statusCode, error, retryInMs, response]);
    },
    giveUp: async ({ deliveryId, round }) => {
      await query(GIVE_UP, [deliveryId, round]);
    },
    oldestSeconds: async () =>
      (await query<{ seconds: number | null }>(OLDEST_SECONDS))[0]?.seconds ?? 0,
    endOrphans: async () => {
      // Each state has its own index.
      for (const state of [QUEUED, STARTED]) await query(endOrphans(state));
    },
    correctTimes: async () => {
      await query(CORRECT_TIMES);
    },
    purge: async () => (await query(PURGE)).length > 0,
  };
}
