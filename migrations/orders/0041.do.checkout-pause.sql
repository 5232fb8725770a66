-- While this table has its row, the APIs accept no new order.
create table checkout_pause (
  is_only_row boolean primary key default true check (is_only_row),
  who text not null,
  operator text not null,
  why text not null,
  since timestamptz not null default now()
);

-- A role that does not own the tables must be able to place orders, each of which needs this table.
do $$
declare
  granted record;
begin
  for granted in
    select privilege_type, case grantee when 0 then 'public' else grantee::regrole::text end as grantee
    from pg_class, aclexplode(relacl) where oid = 'orders'::regclass
  loop
    execute format('grant %s on checkout_pause to %s', granted.privilege_type, granted.grantee);
  end loop;
end
$$;
