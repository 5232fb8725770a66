-- Running transactions lock these tables in different orders. Each try gives up before a deadlock would cost a victim.
do $$
declare
  usual_timeout text := current_setting('lock_timeout');
begin
  set local lock_timeout = 100;
  for try in 1 .. 50 loop
    begin
      lock table orders, order_refunds, order_payments, held_resolves in share row exclusive mode;
      exit;
    exception when lock_not_available then
      if try = 50 then raise; end if;
      perform pg_sleep(0.1);
    end;
  end loop;
  perform set_config('lock_timeout', usual_timeout, true);
end
$$;

-- When orders changed, for the filter changedFrom. An index on orders.updated_at would miss refunds and disputes, cost every
-- order, and block writes while it is built.
-- It leaves out the steps of an order's first minute, which a reader finds by orders.created_at. So an ordinary order has no row.
-- Rows are only added, so writers do not wait for each other. The next migration adds the older rows.
create table order_change_times (
  changed_at timestamptz not null,
  order_id   text not null,
  -- Copies from the order, so that the index alone narrows a list to its tenant and its page.
  tenant     text not null,
  created_at timestamptz not null,
  primary key (changed_at, order_id) include (tenant, created_at)
);

-- A role that does not own the tables must be able to write its orders, whose triggers write here.
do $$
declare
  granted record;
begin
  for granted in
    select privilege_type, case grantee when 0 then 'public' else grantee::regrole::text end as grantee
    from pg_class, aclexplode(relacl) where oid = 'orders'::regclass
  loop
    execute format('grant %s on order_change_times to %s', granted.privilege_type, granted.grantee);
  end loop;
end
$$;

-- As a trigger, it also covers the rows that processes of an older release write.
-- After a restore, a refund may be rebuilt before its order. The order then gets a row when it is rebuilt itself.
create function note_order_change() returns trigger language plpgsql as $$
begin
  insert into order_change_times (changed_at, order_id, tenant, created_at)
  select case when tg_argv[0] = 'steps' then updated_at else now() end, order_id, tenant, created_at
  from orders where order_id = coalesce(new.order_id, old.order_id)
  on conflict do nothing;
  return null;
end
$$;

create trigger note_late_steps after insert or update of updated_at, created_at on orders for each row
  when (new.updated_at - new.created_at > interval '1 minute') execute function note_order_change('steps');
create trigger note_change after update of cancel_requested_at, captured_minor, settled_refunds, redacted_at on orders for each row
  when ((new.cancel_requested_at, new.captured_minor, new.settled_refunds, new.redacted_at)
    is distinct from (old.cancel_requested_at, old.captured_minor, old.settled_refunds, old.redacted_at))
  execute function note_order_change();

create trigger note_change_on_insert after insert on order_refunds for each row execute function note_order_change();
create trigger note_change_on_update after update of updated_at on order_refunds for each row
  when (new.updated_at <> old.updated_at) execute function note_order_change();

create trigger note_change after insert or delete on held_resolves for each row execute function note_order_change();

-- A read that finds nothing new is no change.
create trigger note_change_on_insert after insert on order_payments for each row execute function note_order_change();
create trigger note_change_on_update after update on order_payments for each row
  when ((new.view - 'version', new.settlements, new.owed_minor) is distinct from (old.view - 'version', old.settlements, old.owed_minor))
  execute function note_order_change();
