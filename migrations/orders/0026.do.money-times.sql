-- Running transactions lock these tables in different orders. Each try gives up before a deadlock would cost a victim.
do $$
declare
  usual_timeout text := current_setting('lock_timeout');
begin
  set local lock_timeout = 100;
  for try in 1 .. 50 loop
    begin
      lock table orders, order_payments in share row exclusive mode;
      exit;
    exception when lock_not_available then
      if try = 50 then raise; end if;
      perform pg_sleep(0.1);
    end;
  end loop;
  perform set_config('lock_timeout', usual_timeout, true);
end
$$;

-- Finds the orders whose money changed in a period, by the times inside order_payments and orders.settled_refunds.
-- It is a table because building an index would block the writes to those two. The next migration adds the older rows.
-- Rows are only added, so a reader checks that the order still has the time.
create table order_money_times (
  -- True for an operator's resolve, and false for a change at the provider.
  is_resolve boolean not null,
  at         timestamptz not null,
  order_id   text not null,
  primary key (is_resolve, at, order_id)
);

-- A role that does not own the tables must be able to write its payments, whose trigger writes here.
do $$
declare
  granted record;
begin
  for granted in
    select privilege_type, case grantee when 0 then 'public' else grantee::regrole::text end as grantee
    from pg_class, aclexplode(relacl) where oid = 'order_payments'::regclass
  loop
    execute format('grant %s on order_money_times to %s', granted.privilege_type, granted.grantee);
  end loop;
end
$$;

-- The times at a path in a document. It skips a year that Postgres cannot read, so that a provider's error blocks no write.
create function money_times_at(document jsonb, path jsonpath) returns setof timestamptz language sql stable as $$
  select iso::timestamptz from jsonb_array_elements_text(jsonb_path_query_array(document, path)) as iso
  where iso ~ '^[0-9]{4}-' and iso !~ '^0000'
$$;

-- When a payment's refunds were made or seen to fail, its dispute changed, and an operator settled it.
create function money_times_of(view jsonb, seen_at jsonb, dispute_changed_at timestamptz[], settlements jsonb)
returns table (is_resolve boolean, at timestamptz) language sql stable as $$
  select false, * from money_times_at(view, '$.providerRefunds[*].createdAt')
  union all select false, * from money_times_at(seen_at, '$.keyvalue() ? (@.key like_regex ":failed$").value')
  union all select false, * from unnest(dispute_changed_at)
  union all select true, * from money_times_at(settlements, '$[*].at')
$$;

-- As a trigger, it also covers the rows that processes of an older release write.
-- It leaves out the times that the row already had, and so does not wait for the migration that adds those.
create function note_money_times() returns trigger language plpgsql as $$
begin
  if tg_table_name = 'orders' then
    insert into order_money_times (is_resolve, at, order_id)
    select true, *, new.order_id from (
      select * from money_times_at(new.settled_refunds, '$[*].at')
      except select * from money_times_at(old.settled_refunds, '$[*].at')) as added
    on conflict do nothing;
  else
    insert into order_money_times (is_resolve, at, order_id)
    select *, new.order_id from (
      select * from money_times_of(new.view, new.seen_at, new.dispute_changed_at, new.settlements)
      except select * from money_times_of(old.view, old.seen_at, old.dispute_changed_at, old.settlements)) as added
    on conflict do nothing;
  end if;
  return null;
end
$$;
create trigger note_money_times after insert or update on order_payments for each row
  execute function note_money_times();
create trigger note_money_times after insert or update of settled_refunds on orders for each row
  when (new.settled_refunds is not null) execute function note_money_times();
