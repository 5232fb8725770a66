-- The payment service's latest view of an order's money. An order has a row only once its payment was read, which an
-- ordinary confirmed order never needs. Every writer holds the lock of the order's row.
create table order_payments (
  order_id     text primary key,
  -- {"version", "state", "amountCharged", "providerRefunds", "dispute"}, as GET /charges/{chargeKey} returned it.
  view         jsonb not null,
  -- When the view first showed the charge ("charge") and each of the provider's refunds (by its id).
  seen_at      jsonb not null,
  -- Whether the view was read after the payment's compensation had ended, and so includes its effect.
  follows_compensation boolean not null,
  -- Operators' resolves of money-kept, as [{"amount", "action", "who", "operator", "why", "at"}].
  settlements  jsonb not null,
  -- What the customer is owed if the order is cancelled, before the refunds in order_refunds. It lets lists find money-kept.
  owed_minor   bigint not null,
  -- By subject, the states that events have reported, oldest first.
  announced    jsonb not null,
  -- The state of the order and its refunds at the read. The sweep reads again once it differs. Null if all had ended.
  open_state   text
);
create index order_payments_owed on order_payments (order_id) where owed_minor > 0;
create index order_payments_open on order_payments (order_id) where open_state is not null;

-- How far the sweep has read the payment service's GET /changes. The cursor is null before the first page.
create table payment_feed (
  is_only_row boolean primary key default true check (is_only_row),
  cursor      text,
  read_at     timestamptz not null default now()
);
insert into payment_feed default values;

-- The payments that the sweep has yet to read. No foreign key: after a restore, the order may be rebuilt later.
create table payment_reads (
  read_id    bigint generated always as identity primary key,
  order_id   text not null,
  due_at     timestamptz not null default now(),
  created_at timestamptz not null default now()
);
create index payment_reads_due on payment_reads (due_at);
create index payment_reads_order_id on payment_reads (order_id);

-- A stored view does not account for a refund's row that comes later. The refund may be rejected, so that money-kept
-- returns. Or it is rebuilt after a restore, and has failed since.
create function payment_read_for_refund() returns trigger language plpgsql as $$
begin
  insert into payment_reads (order_id) select order_id from order_payments where order_id = new.order_id;
  return null;
end
$$;
create trigger payment_read_on_insert after insert on order_refunds for each row
  execute function payment_read_for_refund();

-- Queues an event, with either a snapshot or a body, for the endpoints that want it. Its id derives from the source.
create function webhook_add_event(
  event_tenant text, event_type text, event_order_id text, source text, event_snapshot jsonb, event_body text
) returns void language plpgsql as $$
declare
  new_event_id text := webhook_id('evt_', source);
  endpoint_ids text[];
begin
  select array_agg(endpoint_id) into endpoint_ids from webhook_endpoints
  where tenant = event_tenant and status = 'enabled' and event_type = any (events);
  if endpoint_ids is null then return; end if;

  insert into webhook_events (event_id, tenant, type, order_id, snapshot, body)
  values (new_event_id, event_tenant, event_type, event_order_id,
    -- An event shows the money of its time.
    event_snapshot || jsonb_build_object('payment', (select to_jsonb(p) from order_payments p where p.order_id = event_order_id)),
    event_body)
  on conflict do nothing;
  if found then
    insert into webhook_deliveries (delivery_id, event_id, endpoint_id)
    select webhook_id('del_', new_event_id || ':' || id), new_event_id, id from unnest(endpoint_ids) as id;
  end if;
end
$$;

create function webhook_stuck_steps(steps jsonb) returns text language sql immutable
as $$ select jsonb_path_query_array(steps, '$[*] ? (@.state == "stuck").name')::text $$;

create or replace function webhook_write_event() returns trigger language plpgsql as $$
declare
  event_type text;
  source text;
begin
  if tg_table_name = 'orders' then
    event_type := webhook_order_event(new.status, new.steps);
    source := new.order_id || ':' || event_type;
  elsif tg_argv[0] = 'stuck' then
    -- A refund can get stuck once at each step.
    event_type := 'refund.needs_attention';
    source := concat_ws(':', new.refund_id, event_type, webhook_stuck_steps(new.steps));
  else
    event_type := webhook_refund_event(new.status, new.failed_later_at);
    source := new.refund_id || ':' || event_type;
  end if;

  if exists (select from webhook_endpoints where tenant = new.tenant) then
    perform webhook_add_event(new.tenant, event_type, new.order_id, source, to_jsonb(new), null);
  end if;
  return null;
exception
  -- The worker repeats its statement after these, so the event is not lost.
  when transaction_rollback or insufficient_resources or lock_not_available then raise;
  -- Any other error would recur, and must not block the order.
  when others then
    raise warning 'webhook event % was not written: %', source, sqlerrm;
    return null;
end
$$;

create trigger webhook_on_stuck_insert after insert on order_refunds for each row
  when (new.status = 'needs_attention')
  execute function webhook_write_event('stuck');
create trigger webhook_on_stuck_update after update of status, steps on order_refunds for each row
  when (new.status = 'needs_attention' and (old.status <> 'needs_attention'
    or webhook_stuck_steps(new.steps) <> all (array[webhook_stuck_steps(old.steps), '[]'])))
  execute function webhook_write_event('stuck');
