-- Running transactions lock these tables in different orders. Each try gives up before a deadlock would cost a victim.
do $$
declare
  usual_timeout text := current_setting('lock_timeout');
begin
  set local lock_timeout = 100;
  for try in 1 .. 50 loop
    begin
      lock table order_payments, held_resolves, settings;
      exit;
    exception when lock_not_available then
      if try = 50 then raise; end if;
      perform pg_sleep(0.1);
    end;
  end loop;
  perform set_config('lock_timeout', usual_timeout, true);
end
$$;

-- Refunds that were known before this time replace a failed one by their sum. Later ones do so only if someone says so.
-- Earlier facts raise no "overpaid" either.
alter table settings add column account_since timestamptz not null default now();

-- Whether the order had the attention "overpaid" at its last save. It lets lists find that.
alter table order_payments add column is_overpaid boolean not null default false;
create index order_payments_overpaid on order_payments (order_id) where is_overpaid;

-- It lets a search find a refund by the provider's ID.
create index order_payments_refund_ids on order_payments
  using gin (jsonb_path_query_array(view, '$.providerRefunds[*].id'));

-- What operators have said about an order's money. Rows are only added. Unlike operator_actions, none becomes a signal.
create table money_actions (
  action_id bigint generated always as identity primary key,
  order_id  text not null,
  -- Null if the action is about the order's payment, or the whole order.
  refund_id text,
  -- hold, lift, withdraw, decide or acknowledge.
  action    text not null,
  who       text not null,
  operator  text,
  why       text not null,
  at        timestamptz not null default clock_timestamp(),
  -- The further fields of a MoneyAction, such as {"paidBy": [{"id", "amount"}]}.
  details   jsonb not null default '{}'
);
create index money_actions_order_id on money_actions (order_id);

-- A role that does not own the tables must be able to write its holds, whose trigger writes here.
do $$
declare
  granted record;
begin
  for granted in
    select privilege_type, case grantee when 0 then 'public' else grantee::regrole::text end as grantee
    from pg_class, aclexplode(relacl) where oid = 'held_resolves'::regclass
  loop
    execute format('grant %s on money_actions to %s', granted.privilege_type, granted.grantee);
  end loop;
end
$$;

create function record_hold(held held_resolves) returns void language sql as $$
  insert into money_actions (order_id, refund_id, action, who, operator, why, at)
  select held.order_id, nullif(held.saga_id, held.order_id), 'hold',
    held.hold ->> 'who', held.hold ->> 'operator', held.hold ->> 'why', (held.hold ->> 'at')::timestamptz
  -- A hold with terms is a resolve that takes effect at once, and its step lists that.
  where held.hold ? 'who' and not held.hold ? 'terms'
$$;
select record_hold(h) from held_resolves h;

-- As a trigger, it also covers the holds that processes of an older release store.
create function note_hold() returns trigger language plpgsql as $$
begin
  perform record_hold(new);
  return null;
end
$$;
create trigger note_hold after insert on held_resolves for each row execute function note_hold();

create trigger note_change after insert on money_actions for each row execute function note_order_change();

-- An operator may act on a failed refund of a redacted order.
create function redact_money_action() returns trigger language plpgsql as $$
begin
  if is_redacted(new.order_id) then new := jsonb_populate_record(new, redacted(to_jsonb(new))); end if;
  return new;
end
$$;
create trigger redact before insert or update on money_actions for each row execute function redact_money_action();

-- The same for money that a redacted order turns out to have kept.
create function redact_settlements() returns trigger language plpgsql as $$
begin
  if is_redacted(new.order_id) then new.settlements := redacted(new.settlements); end if;
  return new;
end
$$;
create trigger redact before update of settlements on order_payments for each row
  when (new.settlements <> old.settlements) execute function redact_settlements();
update order_payments set settlements = redacted(settlements) where settlements <> '[]' and is_redacted(order_id);

-- The caller holds the locks of the records and the order, and has checked that the order and its refunds have ended.
-- Each statement sees what the writers that the previous one waited for have added.
create or replace function redact_order(id text) returns void language plpgsql as $$
declare
  saga_ids text[] := id || array(select refund_id from order_refunds where order_id = id);
begin
  update claims set idempotency_key = null where resource_id = any (saga_ids);
  update order_refunds set redacted_at = coalesce(redacted_at, now()) where order_id = id;
  update orders set redacted_at = coalesce(redacted_at, now()) where order_id = id;
  update operator_actions set why = why where saga_id = any (saga_ids);
  update money_actions set why = why where order_id = id;
  update persistent_calls set result = result where saga_id = any (saga_ids);
  update order_payments set settlements = redacted(settlements) where order_id = id;
  update webhook_events set redacted_at = now() where order_id = id;
  update webhook_deliveries set redacted_at = now() where event_id in (select event_id from webhook_events where order_id = id);
end
$$;
