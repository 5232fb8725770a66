-- Postgres rejects an update or a delete in a published table that has no key. A shop may have added one for that reason.
do $$ begin
  if not exists (select from pg_index where indrelid = 'order_search_backlog'::regclass and indisprimary) then
    alter table order_search_backlog add primary key (after_id);
  end if;
end $$;
