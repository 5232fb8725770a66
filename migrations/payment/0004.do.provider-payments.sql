-- The tables of the provider adapter (PAYMENT_PROVIDER=stripe). The demo service does not use them.

-- One row per charge key. It is committed before the provider is called.
create table provider_payments (
  charge_key       text primary key,
  order_id         text not null,
  -- Null if the compensation came first, or if the row was adopted from the provider after a restore.
  request_digest   text,
  -- These three are null if the compensation came first.
  amount_minor     bigint,
  currency         text,
  capture          text check (capture in ('automatic', 'manual')),
  -- The provider's id. It is committed before the payment is confirmed, and never changes.
  payment_id       text unique,
  state            text not null default 'open'
                   check (state in ('open', 'authorized', 'paid', 'refunded', 'declined', 'voided')),
  decline_code     text,
  -- Committed before anything is cancelled or refunded. No charge, capture or partial refund starts after it.
  is_compensated   boolean not null default false,
  compensation_key text,
  -- Numbers the provider's idempotency keys. It goes up when the provider has stored an error under one.
  attempt          integer not null default 0,
  created_at       timestamptz not null default clock_timestamp(),
  authorized_at    timestamptz,
  charged_at       timestamptz,
  voided_at        timestamptz
);
create index provider_payments_order_id on provider_payments (order_id);
create index provider_payments_created_at on provider_payments (created_at);

-- Every refund of a payment, whoever made it. Each row that has not failed counts against the charge.
create table provider_refunds (
  -- The caller's key for a partial refund, and the provider's id for one made outside this service.
  refund_key   text primary key,
  charge_key   text not null,
  order_id     text not null,
  kind         text not null check (kind in ('partial', 'compensation', 'outside')),
  amount_minor bigint not null,
  -- 'sending': the amount is reserved, and the provider may or may not have the refund.
  status       text not null check (status in ('sending', 'pending', 'succeeded', 'failed')),
  refund_id    text,
  failure_code text,
  -- For a partial refund, the time of its first sending.
  created_at   timestamptz not null default clock_timestamp()
);
create index provider_refunds_charge_key on provider_refunds (charge_key);

-- At most one row: the provider's creation time of the newest payment that the adapter has listed.
-- A restore moves it back with the other tables, so the next listing covers the lost rows.
create table provider_checkpoint (
  is_only_row  boolean primary key default true check (is_only_row),
  listed_until timestamptz not null
);
