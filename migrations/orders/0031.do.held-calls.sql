-- When an attempt last ended without settling its call. A call whose last attempt is old may come from a backup.
alter table persistent_calls add column last_attempt_at timestamptz;

update persistent_calls c set last_attempt_at = s.updated_at
from (
  select order_id as saga_id, updated_at from orders where status not in ('confirmed', 'cancelled')
  union all
  select refund_id, updated_at from order_refunds where status not in ('confirmed', 'cancelled')
) s
where s.saga_id = c.saga_id and c.result is null;

-- A resolve that waits for the provider to show its money. Until then it holds the saga's call that returns money.
create table held_resolves (
  saga_id  text primary key,
  order_id text not null,
  hold     jsonb not null
);
create index held_resolves_order_id on held_resolves (order_id);
