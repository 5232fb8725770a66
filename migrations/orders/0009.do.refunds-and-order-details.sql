alter table orders
  -- The shop's own data. Null if the row was rebuilt from Temporal, which never sees it.
  add column reference text,
  add column metadata jsonb,
  add column payment_customer text,
  add column return_url text,
  -- {"operator", "who"} if an operator asked for the cancel.
  add column cancelled_by jsonb,
  -- The last failed attempt of each call, as {"payment:forward": "message"}. The workflow does not see retries.
  add column last_errors jsonb;

-- One row per refund of a confirmed order, kept permanently. The row reserves its amount unless it has failed.
-- No foreign key: after a restore, the reconciler may rebuild a refund before its order.
create table order_refunds (
  refund_id           text primary key,
  order_id            text not null,
  amount_minor        bigint not null,
  currency            text not null,
  restock             boolean not null,
  -- {"reason", "operator", "who"}. Null if the row was rebuilt from Temporal.
  request             jsonb,
  last_errors         jsonb,
  -- Set if the provider reports a failure after it had reported success.
  failed_later_at     timestamptz,
  failed_later_code   text,
  -- The saga's state, as in orders. 'confirmed' is a refund that succeeded, and 'cancelled' one that was rejected.
  tenant              text not null,
  workflow_id         text not null,
  plan                text[] not null,
  status              text not null default 'processing'
    check (status in ('processing', 'needs_attention', 'confirmed', 'cancelled')),
  decision            text check (decision in ('keep', 'undo')),
  reason              text,
  steps               jsonb,
  undone_by           text,
  checked_at          timestamptz,
  cancel_requested_at timestamptz,
  created_at          timestamptz not null default now(),
  updated_at          timestamptz not null default now()
);
create index order_refunds_order_id on order_refunds (order_id);
create index order_refunds_workflow_id on order_refunds (workflow_id);
create index order_refunds_open on order_refunds ((status = 'needs_attention'), coalesce(checked_at, updated_at))
  where status not in ('confirmed', 'cancelled');
