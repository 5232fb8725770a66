-- The library's tables. migrations/orders explains each column.
create table if not exists claims (
  tenant          text not null,
  scope           text not null,
  key_digest      text not null,
  idempotency_key text,
  request_hash    text not null,
  resource_id     text not null,
  workflow_id     text not null,
  status          text not null default 'processing',
  answer_status   integer,
  answer_headers  jsonb,
  answer_body     text,
  created_at      timestamptz not null default now(),
  completed_at    timestamptz,
  expires_at      timestamptz,
  primary key (tenant, scope, key_digest)
);
create index if not exists claims_resource_id on claims (resource_id);
create index if not exists claims_expires_at on claims (expires_at) where expires_at is not null;

create table if not exists compared_workflows (queue text primary key, compared_until timestamptz not null);

create table if not exists subscriptions (
  id                  text primary key,
  input               jsonb not null,
  tenant              text not null,
  workflow_id         text not null,
  plan                text[] not null,
  status              text not null default 'processing',
  decision            text,
  reason              text,
  steps               jsonb,
  undone_by           text,
  checked_at          timestamptz,
  cancel_requested_at timestamptz,
  created_at          timestamptz not null default now(),
  updated_at          timestamptz not null default now()
);
create index if not exists subscriptions_workflow_id on subscriptions (workflow_id);
create index if not exists subscriptions_open
  on subscriptions ((status = 'needs_attention'), coalesce(checked_at, updated_at))
  where status not in ('confirmed', 'cancelled');

-- The participant's tables. They stand in for the services that the steps call.
create table if not exists idempotency_keys (key text primary key, request jsonb not null);

create table if not exists effects (
  key             text primary key,
  kind            text not null,
  subscription_id text not null,
  note            text,
  created_at      timestamptz not null default now()
);

create table if not exists reversals (
  key             text primary key references effects,
  reversal_key    text not null,
  subscription_id text not null,
  note            text
);
