-- Running transactions lock these tables in different orders. Each try gives up before a deadlock would cost a victim.
do $$
declare
  usual_timeout text := current_setting('lock_timeout');
begin
  set local lock_timeout = 100;
  for try in 1 .. 50 loop
    begin
      lock table orders, order_refunds, operator_actions, order_payments, settings;
      exit;
    exception when lock_not_available then
      if try = 50 then raise; end if;
      perform pg_sleep(0.1);
    end;
  end loop;
  perform set_config('lock_timeout', usual_timeout, true);
end
$$;

-- Of a resolve of money: {"view", "paidOutside"}, the payment at that moment and what the operator said.
-- Null for a resolve from before level 4.
alter table operator_actions add column terms jsonb;

-- Failed refunds that operators return outside the provider, as [{"refundId", "amount", "action", "who", ...}].
alter table orders add column settled_refunds jsonb;

-- The last warning that a refund may have been made at the provider already: {"refundIds", "at", "retries"}.
alter table order_refunds add column duplicate_warning jsonb;

-- A restore can bring back an older resolve at any time, so its rules depend on its own time.
alter table settings add column level_4_since timestamptz;
update settings set level_4_since = now() where workflow_version >= 4;

create function note_level_4() returns trigger language plpgsql as $$
begin
  new.level_4_since := clock_timestamp();
  return new;
end
$$;
create trigger note_level_4 before update on settings for each row
  when (old.workflow_version < 4 and new.workflow_version >= 4) execute function note_level_4();

create function complete_resolve() returns trigger language plpgsql as $$
declare
  id text := coalesce((select order_id from order_refunds where refund_id = new.saga_id), new.saga_id);
begin
  -- A signal that was sent through Temporal alone has no terms, and gets what the stored view showed at its time.
  if new.terms is null and exists (select from settings where workflow_version >= 4 and level_4_since <= new.at) then
    new.terms := jsonb_build_object('view', (
      select jsonb_set(view, '{providerRefunds}', (
        select coalesce(jsonb_agg(refund), '[]') from jsonb_array_elements(view -> 'providerRefunds') as refund
        where (seen_at ->> concat(refund ->> 'id', ':', refund ->> 'status'))::timestamptz <= new.at))
      from order_payments where order_id = id));
  end if;
  -- After a restore, the money that the resolve follows may have come back since.
  if jsonb_typeof(new.terms -> 'view') = 'object' then
    insert into payment_reads (order_id) values (id);
  end if;
  return new;
end
$$;
create trigger complete_resolve before insert on operator_actions for each row
  when (new.action = 'resolve' and new.step in ('payment', 'refund')) execute function complete_resolve();

-- When the view showed a new or changed dispute. The disputes that exist already count as changed now.
alter table order_payments add column dispute_changed_at timestamptz[];
update order_payments set dispute_changed_at = array[now()] where view -> 'dispute' <> 'null';

-- As a trigger, it also covers the rows that processes of an older release write.
create function note_dispute_change() returns trigger language plpgsql as $$
begin
  if new.view -> 'dispute' <> coalesce(old.view -> 'dispute', 'null') then
    new.dispute_changed_at := new.dispute_changed_at || now();
  end if;
  return new;
end
$$;
create trigger note_dispute_change before insert or update of view on order_payments for each row
  execute function note_dispute_change();
