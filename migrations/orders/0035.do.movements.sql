-- Running transactions lock these tables in different orders. Each try gives up before a deadlock would cost a victim.
do $$
declare
  usual_timeout text := current_setting('lock_timeout');
begin
  set local lock_timeout = 100;
  for try in 1 .. 50 loop
    begin
      lock table orders, order_payments;
      exit;
    exception when lock_not_available then
      if try = 50 then raise; end if;
      perform pg_sleep(0.1);
    end;
  end loop;
  perform set_config('lock_timeout', usual_timeout, true);
end
$$;

-- When the order first knew of its charge, if its steps may no longer say so. A reset runs the steps of an open order
-- again, and a part that staff have captured has no step. It stays null for an order that is decided at once.
alter table orders add column charged_at timestamptz;

create function keep_charge_time() returns trigger language plpgsql as $$
declare
  charging text := case when 'capture' = any (old.plan) then 'capture' else 'payment' end;
begin
  new.charged_at := coalesce(
    (select (step ->> 'endedAt')::timestamptz from jsonb_array_elements(old.steps) as step
      where step ->> 'name' = charging and step ->> 'state' = 'done'),
    case when old.step_notes -> charging ->> 'state' = 'done' then (old.step_notes -> charging ->> 'endedAt')::timestamptz end,
    case when old.captured_minor is null and new.captured_minor is not null then clock_timestamp() end);
  return new;
end
$$;
create trigger keep_charge_time before update of steps, step_notes, captured_minor on orders for each row
  when (old.charged_at is null and (
    old.decision is null and coalesce(old.steps, old.step_notes) is not null
    or old.captured_minor is null and new.captured_minor is not null))
  execute function keep_charge_time();

-- Each change of a payment's dispute, oldest first, as [{"at", "id", "status", "amount"}]. The view has only the last.
alter table order_payments add column dispute_changes jsonb not null default '[]';

-- The earlier statuses of the present dispute count with its present amount, because no other was stored.
-- Some rows have the time of the present status only in dispute_changed_at.
update order_payments set dispute_changes = (
  select jsonb_agg(jsonb_build_object('at', at, 'id', dispute ->> 'id', 'status', status, 'amount', dispute -> 'amount')
    order by at, status = dispute ->> 'status')
  from (select view -> 'dispute' as dispute) as present, lateral (
    select substr(key, length(dispute ->> 'id') + 2) as status, value::timestamptz as at
    from jsonb_each_text(seen_at) where starts_with(key, (dispute ->> 'id') || ':')
    union all
    select dispute ->> 'status', greatest(max(value::timestamptz), dispute_changed_at[cardinality(dispute_changed_at)])
    from jsonb_each_text(seen_at) where starts_with(key, (dispute ->> 'id') || ':')
  ) as statuses where at is not null)
where view -> 'dispute' <> 'null' and dispute_changed_at is not null;

-- As a trigger, it also covers the rows that processes of an older release write.
create or replace function note_dispute_change() returns trigger language plpgsql as $$
begin
  if new.view -> 'dispute' <> coalesce(old.view -> 'dispute', 'null') then
    new.dispute_changed_at := new.dispute_changed_at || now();
    new.dispute_changes := new.dispute_changes || jsonb_build_object('at', clock_timestamp(),
      'id', new.view #> '{dispute,id}', 'status', new.view #> '{dispute,status}', 'amount', new.view #> '{dispute,amount}');
  end if;
  return new;
end
$$;
