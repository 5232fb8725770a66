-- What lists need of an order's account: 'refund-owed' and 'restock-due'. A worker stores them from the order's own rows.
create table account_attention (
  order_id  text not null,
  attention text not null,
  primary key (order_id, attention)
);

-- The orders whose rows above may be out of date. Writers only add rows, so they do not wait for each other.
-- It is not payment_reads, because a worker of 0.9.0 would take those, and a service without "changes" has none.
create table account_checks (
  check_id bigint generated always as identity primary key,
  order_id text not null
);
create index account_checks_order_id on account_checks (order_id);

-- A role that does not own the tables must be able to write its orders, whose triggers write here.
do $$
declare
  granted record;
begin
  for granted in
    select privilege_type, case grantee when 0 then 'public' else grantee::regrole::text end as grantee
    from pg_class, aclexplode(relacl) where oid = 'orders'::regclass
  loop
    execute format('grant %s on account_attention, account_checks to %s', granted.privilege_type, granted.grantee);
  end loop;
end
$$;

-- Only an order with a failed refund can have those values.
create function request_account_check(id text) returns void language plpgsql as $$
begin
  insert into account_checks (order_id) select id
  where exists (select from order_refunds where order_id = id and (status = 'cancelled' or failed_later_at is not null))
    or exists (select from order_payments where order_id = id and view @? '$.providerRefunds[*] ? (@.status == "failed")')
    or exists (select from account_attention where order_id = id);
end
$$;

create or replace function note_order_change() returns trigger language plpgsql as $$
begin
  insert into order_change_times (changed_at, order_id, tenant, created_at)
  select case when tg_argv[0] = 'steps' then updated_at else now() end, order_id, tenant, created_at
  from orders where order_id = coalesce(new.order_id, old.order_id)
  on conflict do nothing;
  perform request_account_check(coalesce(new.order_id, old.order_id));
  return null;
end
$$;

-- A read that changes no view can still prove a fact, or follow the order's confirmation.
create function note_payment_read() returns trigger language plpgsql as $$
begin
  perform request_account_check(new.order_id);
  return null;
end
$$;

-- Running transactions lock these tables in different orders. Each try gives up before a deadlock would cost a victim.
-- The locks also end each write that began without the new function, so the scans below see it.
do $$
declare
  usual_timeout text := current_setting('lock_timeout');
begin
  set local lock_timeout = 100;
  for try in 1 .. 50 loop
    begin
      lock table order_refunds, order_payments in share row exclusive mode;
      exit;
    exception when lock_not_available then
      if try = 50 then raise; end if;
      perform pg_sleep(0.1);
    end;
  end loop;
  perform set_config('lock_timeout', usual_timeout, true);
end
$$;

create trigger note_read after update of seen_at, open_state on order_payments for each row
  when (new.seen_at <> old.seen_at or new.open_state is distinct from old.open_state)
  execute function note_payment_read();

insert into account_checks (order_id)
select order_id from order_refunds where status = 'cancelled' or failed_later_at is not null
union
select order_id from order_payments where view @? '$.providerRefunds[*] ? (@.status == "failed")'
union
-- A dashboard refund with the same time as a call's own can make an order overpaid.
select order_id from order_payments, jsonb_array_elements(view -> 'providerRefunds') as refund
where view -> 'providerRefunds' -> 1 is not null
group by order_id, refund -> 'createdAt' having count(*) > 1;
