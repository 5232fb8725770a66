-- An order's transaction reads the endpoints before it writes a delivery, so the tables are locked in that order.
alter table webhook_endpoints
  -- The token of the Authorization header, if the URL had a user name or password. The column url has *** in their place.
  add column credentials text,
  -- Whether the tenant disabled the endpoint, and not a 410.
  add column is_switched_off boolean not null default false;

alter table webhook_deliveries
  -- The event's type, for the index of the queue. Null in a row that has not changed since before this version.
  add column event_type text,
  -- The start of the body of the last attempt's response, if that attempt failed.
  add column last_response text;

-- Older releases resend deliveries without setting the type.
create function webhook_set_event_type() returns trigger language plpgsql as $$
begin
  new.event_type := (select type from webhook_events where event_id = new.event_id);
  return new;
end
$$;
create trigger webhook_event_type before insert or update on webhook_deliveries for each row
  when (new.event_type is null)
  execute function webhook_set_event_type();
update webhook_deliveries set event_type = null where status = 'pending';
create index webhook_deliveries_queued_by_type on webhook_deliveries (endpoint_id, event_type, created_at)
  where status = 'pending' and overdue_at is null;

-- The failed attempts in a row, for each event type of an endpoint. A success deletes the row.
-- Only older releases still use the columns failures and paused_until of webhook_endpoints.
create table webhook_failures (
  endpoint_id    text not null,
  event_type     text not null,
  failures       integer not null default 1,
  last_failed_at timestamptz not null default now(),
  primary key (endpoint_id, event_type)
);

-- As a trigger, it also counts the attempts of workers of an older release.
create function webhook_count_attempt() returns trigger language plpgsql as $$
begin
  if new.status = 'succeeded' then
    delete from webhook_failures where endpoint_id = new.endpoint_id and event_type = new.event_type;
  else
    insert into webhook_failures as f (endpoint_id, event_type) values (new.endpoint_id, new.event_type)
    on conflict (endpoint_id, event_type) do update set failures = f.failures + 1, last_failed_at = now();
  end if;
  return null;
end
$$;
create trigger webhook_attempt after update of attempts on webhook_deliveries for each row
  when (new.attempts > old.attempts)
  execute function webhook_count_attempt();

-- A disabled endpoint gets its deliveries too. Workers of every release fail them without an attempt. They begin as
-- pending, so that a recovery which runs beside this transaction does not leave one behind.
create or replace function webhook_add_event(
  event_tenant text, event_type text, event_order_id text, source text, event_snapshot jsonb, event_body text
) returns void language plpgsql as $$
declare
  new_event_id text := webhook_id('evt_', source);
  endpoint_ids text[];
begin
  select array_agg(endpoint_id) into endpoint_ids from webhook_endpoints
  where tenant = event_tenant and status <> 'deleted' and event_type = any (events);
  if endpoint_ids is null then return; end if;

  insert into webhook_events (event_id, tenant, type, order_id, snapshot, body)
  values (new_event_id, event_tenant, event_type, event_order_id,
    -- An event shows the money of its time.
    event_snapshot || jsonb_build_object('payment', (select to_jsonb(p) from order_payments p where p.order_id = event_order_id)),
    event_body)
  on conflict do nothing;
  if found then
    insert into webhook_deliveries (delivery_id, event_id, endpoint_id, event_type)
    select webhook_id('del_', new_event_id || ':' || id), new_event_id, id, event_type from unnest(endpoint_ids) as id;
  end if;
end
$$;
