-- Postgres rejects an update or a delete in a published table that has no key.
alter table order_search_backlog add primary key (after_id);
