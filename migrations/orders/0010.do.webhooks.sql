-- No foreign key points at this table: an order's transaction must not lock an endpoint, or wait for its removal.
create table webhook_endpoints (
  endpoint_id  text primary key,
  tenant       text not null,
  url          text not null,
  events       text[] not null,
  -- Null once the endpoint is deleted.
  secret       text,
  -- Rotated secrets, newest first, as [{"secret", "expiresAt"}].
  old_secrets  jsonb not null default '[]',
  -- 'disabled' follows a 410. A deleted endpoint stays for as long as its deliveries.
  status       text not null default 'enabled' check (status in ('enabled', 'disabled', 'deleted')),
  -- Failed attempts in a row. Too many of them hold new deliveries back until paused_until.
  failures     integer not null default 0,
  paused_until timestamptz,
  created_at   timestamptz not null default now()
);
create index webhook_endpoints_tenant on webhook_endpoints (tenant);

create table webhook_events (
  event_id   text primary key,
  tenant     text not null,
  type       text not null,
  order_id   text not null,
  -- The order's or the refund's row at the time of the event. The first attempt replaces it with the body.
  snapshot   jsonb,
  body       text,
  created_at timestamptz not null default now()
);
create index webhook_events_order_id on webhook_events (order_id);
create index webhook_events_created on webhook_events (created_at);

create table webhook_deliveries (
  delivery_id      text primary key,
  event_id         text not null references webhook_events on delete cascade,
  endpoint_id      text not null,
  status           text not null default 'pending' check (status in ('pending', 'succeeded', 'failed')),
  -- Each resend begins a new round, which has its own workflow.
  round            integer not null default 1,
  round_attempts   integer not null default 0,
  -- Null until a worker takes the round. If no attempt is recorded by this time, the workflow may be lost.
  overdue_at       timestamptz,
  attempts         integer not null default 0,
  last_status_code integer,
  last_error       text,
  last_attempt_at  timestamptz,
  created_at       timestamptz not null default now()
);
create index webhook_deliveries_event_id on webhook_deliveries (event_id);
create index webhook_deliveries_endpoint on webhook_deliveries (endpoint_id, created_at, delivery_id);
create index webhook_deliveries_queued on webhook_deliveries (endpoint_id, created_at)
  where status = 'pending' and overdue_at is null;
create index webhook_deliveries_started on webhook_deliveries (endpoint_id, round_attempts)
  where status = 'pending' and overdue_at is not null;
create index webhook_deliveries_overdue on webhook_deliveries (overdue_at)
  where status = 'pending' and overdue_at is not null;

-- Ids are derived, not random, so an event that is written again after a restore keeps its webhook-id.
create function webhook_id(prefix text, source text) returns text language sql stable
as $$ select prefix || left(encode(sha256(convert_to(source, 'UTF8')), 'hex'), 32) $$;

create function webhook_order_event(status text, steps jsonb) returns text language sql immutable as $$
  select case
    when status in ('confirmed', 'cancelled', 'needs_attention') then 'order.' || status
    when status = 'processing' and steps @? '$[*] ? (exists(@.waitingSince) && !exists(@.endedAt))'
      then 'order.requires_action'
  end
$$;

create function webhook_refund_event(status text, failed_later_at timestamptz) returns text language sql immutable as $$
  select case
    when status = 'cancelled' or failed_later_at is not null then 'refund.failed'
    when status = 'confirmed' then 'refund.succeeded'
  end
$$;

-- As a trigger, it also covers the rows that processes of an older release write.
create function webhook_write_event() returns trigger language plpgsql as $$
declare
  subject_id text;
  event_type text;
  endpoint_ids text[];
  new_event_id text;
begin
  if tg_table_name = 'orders' then
    subject_id := new.order_id;
    event_type := webhook_order_event(new.status, new.steps);
  else
    subject_id := new.refund_id;
    event_type := webhook_refund_event(new.status, new.failed_later_at);
  end if;

  select array_agg(endpoint_id) into endpoint_ids from webhook_endpoints
  where tenant = new.tenant and status = 'enabled' and event_type = any (events);
  if endpoint_ids is null then return null; end if;

  new_event_id := webhook_id('evt_', subject_id || ':' || event_type);
  insert into webhook_events (event_id, tenant, type, order_id, snapshot)
  values (new_event_id, new.tenant, event_type, new.order_id, to_jsonb(new))
  on conflict do nothing;
  if found then
    insert into webhook_deliveries (delivery_id, event_id, endpoint_id)
    select webhook_id('del_', new_event_id || ':' || id), new_event_id, id from unnest(endpoint_ids) as id;
  end if;
  return null;
exception
  -- The worker repeats its statement after these, so the event is not lost.
  when transaction_rollback or insufficient_resources or lock_not_available then raise;
  -- Any other error would recur, and must not block the order.
  when others then
    raise warning 'webhook event % of % was not written: %', event_type, subject_id, sqlerrm;
    return null;
end
$$;

-- A row that is rebuilt after a restore may be final when it is inserted.
create trigger webhook_on_insert after insert on orders for each row
  when (webhook_order_event(new.status, new.steps) is not null)
  execute function webhook_write_event();
create trigger webhook_on_update after update of status, steps on orders for each row
  when (webhook_order_event(new.status, new.steps) <> coalesce(webhook_order_event(old.status, old.steps), ''))
  execute function webhook_write_event();

create trigger webhook_on_insert after insert on order_refunds for each row
  when (webhook_refund_event(new.status, new.failed_later_at) is not null)
  execute function webhook_write_event();
create trigger webhook_on_update after update of status, failed_later_at on order_refunds for each row
  when (webhook_refund_event(new.status, new.failed_later_at)
    <> coalesce(webhook_refund_event(old.status, old.failed_later_at), ''))
  execute function webhook_write_event();
