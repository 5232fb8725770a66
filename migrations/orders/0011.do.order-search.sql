-- Search by reference, and lists across tenants. Each index ends in the order of a page, so a page needs no sort.
-- Building them blocks writes to orders. For a large table, run these statements first as "create index concurrently".
create index if not exists orders_created on orders (created_at desc, order_id desc);
-- orders_attention_created has the remaining status.
create index if not exists orders_status_created on orders (status, created_at desc, order_id desc)
  where status <> 'needs_attention';
create index if not exists orders_user_created on orders (user_id, created_at desc, order_id desc);
create index if not exists orders_reference_created on orders (reference, created_at desc, order_id desc)
  where reference is not null;
create index if not exists orders_tenant_reference_created on orders (tenant, reference, created_at desc, order_id desc)
  where reference is not null;
