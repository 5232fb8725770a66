/** The SQL that chooses which queued deliveries get their first attempt next. */
import { SLOTS_PER_ENDPOINT, SLOTS_WHILE_FAILING } from './slots.ts';

export const QUEUED = `status = 'pending' and overdue_at is null`;
export const STARTED = `status = 'pending' and overdue_at is not null`;

/** Whether the endpoint `e` has such a delivery. Without the index's order, Postgres would scan another endpoint's backlog. */
export const has = (state: string): string => `(
  select true from webhook_deliveries where endpoint_id = e.endpoint_id and ${state}
  order by ${state === QUEUED ? 'created_at' : 'round_attempts'} limit 1)`;

/** An event type is failing at an endpoint after this many failures in a row. Other types do not count. */
export const FAILING_AFTER = 5;
/** Once an endpoint's types have this many in all, each further failure can pause the queue of its type. */
const PAUSE_AFTER = 50;
/** Short enough for a new event to get its attempt within 30 s of a receiver's return. */
const PAUSE = `interval '20 seconds'`;

/** A pause that begins in the future was started while the clock was ahead, and is over. */
const isPauseOver = (since: string): string =>
  `(${since} <= now() - ${PAUSE} or ${since} > clock_timestamp())`;

/** With these statuses, a receiver or its proxy says that it is down or overloaded, and nothing about the event. */
const IS_UNAVAILABLE = '(last_status_code in (408, 429) or last_status_code >= 502)';

/** An older event belongs to the backlog. */
const NEW_SINCE = `now() - interval '1 minute'`;
const NEWEST_SINCE = `now() - interval '10 seconds'`;

/** A younger group goes first, so that a new event waits for neither a recovery nor an earlier burst. */
const AGE_GROUPS = `(values
    (1, ${NEWEST_SINCE}, timestamptz 'infinity'),
    (2, ${NEW_SINCE}, ${NEWEST_SINCE}),
    (3, '-infinity', ${NEW_SINCE})
  ) as ages (age_group, since, until)`;

/**
 * The state of each event type ($1) at the endpoint `e`. A pause holds the events from before `held_before`. A 4xx is
 * about one event, so it holds none. A 500 may be about one event too, so it holds only the backlog.
 */
const TYPES = `
  select event_type, is_failing,
    ${SLOTS_PER_ENDPOINT} - coalesce(sum(open) over (), 0) as room,
    ${SLOTS_WHILE_FAILING} - coalesce(sum(open) filter (where is_failing) over (), 0) as failing_room,
    case
      when not is_failing or sum(failures) over () < ${PAUSE_AFTER} or ${isPauseOver('last_failed_at')} then '-infinity'
      when last_status_code is null or ${IS_UNAVAILABLE} then 'infinity'
      when last_status_code >= 500 then ${NEW_SINCE}
      else '-infinity'
    end as held_before,
    last_status_code is not null and open is null and ${isPauseOver('last_probed_at')} as is_probe_due
  from unnest($1::text[]) as event_type
  left join (select * from webhook_failures where endpoint_id = e.endpoint_id) f using (event_type)
  left join (
    select event_type, count(*) as open from webhook_deliveries
    where endpoint_id = e.endpoint_id and ${STARTED} and round_attempts = 0 group by event_type
  ) started using (event_type),
  lateral (select coalesce(failures, 0) >= ${FAILING_AFTER} as is_failing) failing`;

/**
 * The queue of the type `t`, if it has a free slot. With `=` in place of `between`, Postgres may take an index without
 * the type, and read the whole backlog of a paused type.
 */
const QUEUE_OF_TYPE = `
  select delivery_id, created_at from webhook_deliveries
  where endpoint_id = e.endpoint_id and event_type between t.event_type and t.event_type and ${QUEUED}
    and room > 0 and (not is_failing or failing_room > 0)`;

const OLDEST_OF_EACH_AGE = `
  select age_group, oldest.* from ${AGE_GROUPS}, lateral (
    ${QUEUE_OF_TYPE} and since >= held_before and created_at >= since and created_at < until
    order by event_type, created_at limit ${SLOTS_PER_ENDPOINT} for update skip locked
  ) oldest`;

/** Failed retries renew a pause, so only a new event can show that the receiver accepts others. */
const PROBE = `
  select 1 as age_group, newest.* from (
    ${QUEUE_OF_TYPE} and held_before = 'infinity' and is_probe_due and created_at >= ${NEW_SINCE}
    order by event_type desc, created_at desc limit 1 for update skip locked
  ) newest`;

/**
 * Selects and locks their ids. Each endpoint has only a few first attempts open at once, so a backlog waits in Postgres
 * and not in memory. Each event type has its own queue, and failing types come last in their age group.
 */
export const NEXT_DELIVERIES = `
  with candidates as (
    select e.endpoint_id, t.*, d.*,
      row_number() over (partition by e.endpoint_id, is_failing order by age_group, d.created_at) as failing_place
    from webhook_endpoints e, lateral (${TYPES}) t, lateral (${OLDEST_OF_EACH_AGE} union all ${PROBE}) d
    where e.status = 'enabled' and ${has(QUEUED)}
  ),
  ranked as (
    select delivery_id, room, row_number() over (partition by endpoint_id order by age_group, is_failing, created_at) as place
    from candidates where not is_failing or failing_place <= failing_room
  )
  select delivery_id from ranked where place <= room order by place limit 100`;
