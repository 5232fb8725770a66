-- The tables of @order-saga/core. Primary keys and single-row statements decide every race, at read committed.

-- One idempotency record per client key. The first insert wins, and the purge deletes it after expires_at.
create table saga_requests (
  tenant          text not null,
  -- The route, such as 'POST:/trips'.
  scope           text not null,
  -- Hex SHA-256 of the key.
  key_digest      text not null,
  -- Null if the row was rebuilt from Temporal, which never sees the raw key.
  idempotency_key text,
  request_hash    text not null,
  resource_id     text not null,
  workflow_id     text not null,
  status          text not null default 'processing' check (status in ('processing', 'completed')),
  -- The stored response and its times. All are null while the saga runs.
  answer_status   integer,
  answer_headers  jsonb,
  answer_body     text,
  completed_at    timestamptz,
  expires_at      timestamptz,
  created_at      timestamptz not null default now(),
  primary key (tenant, scope, key_digest)
);
create index saga_requests_resource_id on saga_requests (resource_id);
create index saga_requests_expires_at on saga_requests (expires_at) where expires_at is not null;

-- One row per saga or plain workflow, kept permanently.
create table saga_instances (
  id                  text primary key,
  -- The workflow type.
  workflow            text not null,
  -- JSON as text, because jsonb reorders fields and rejects \u0000.
  input               text not null,
  tenant              text not null,
  workflow_id         text not null,
  -- The step names at the time of the request.
  plan                text[] not null,
  status              text not null default 'processing'
    check (status in ('processing', 'compensating', 'needs_attention', 'confirmed', 'cancelled')),
  -- Written once. It keeps a terminate or a reset from both confirming and compensating.
  decision            text check (decision in ('keep', 'undo')),
  reason              text,
  steps               jsonb,
  -- The workflow that compensates: the saga's own, or its repair.
  undone_by           text,
  -- When the reconciler last looked at the open saga.
  checked_at          timestamptz,
  cancel_requested_at timestamptz,
  created_at          timestamptz not null default now(),
  updated_at          timestamptz not null default now()
);
create index saga_instances_workflow_id on saga_instances (workflow_id);
create index saga_instances_open
  on saga_instances (workflow, (status = 'needs_attention'), coalesce(checked_at, updated_at))
  where status not in ('confirmed', 'cancelled');

-- How far the reconciler has compared Temporal's workflows with the rows. A restored backup rewinds it.
create table saga_comparisons (
  queue          text primary key,
  compared_until timestamptz not null
);

-- The participant's tables. Every key that a step or a compensation has used, with its request.
create table saga_keys (
  key        text primary key,
  request    jsonb not null,
  created_at timestamptz not null default now()
);

-- One row per step key. An effect, a rejection ('refusal') and a tombstone ('void') compete for it.
create table saga_effects (
  key        text primary key,
  kind       text not null check (kind in ('applied', 'refusal', 'void')),
  owner      text not null,
  -- What the effect returned. Repeats and the compensation get it.
  result     json,
  created_at timestamptz not null default now()
);

-- At most one compensation per effect, under whatever key.
create table saga_compensations (
  key              text primary key references saga_effects,
  compensation_key text not null,
  owner            text not null,
  created_at       timestamptz not null default now()
);
