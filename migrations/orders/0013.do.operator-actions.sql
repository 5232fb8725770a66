-- Selects the texts of the order's final response. Null means those of the first release.
alter table orders add column response_version integer;

-- These two are the library's saga_actions and saga_calls, for orders and refunds.
-- migrations/saga/0003.do.operator-actions.sql explains the columns.
create table operator_actions (
  action_id    bigint generated always as identity primary key,
  saga         text not null,
  tenant       text not null,
  saga_id      text not null,
  step         text not null,
  action       text not null check (action in ('retry', 'resolve')),
  who          text not null,
  operator     text,
  why          text not null,
  at           timestamptz not null,
  is_signalled boolean not null
);
create index operator_actions_saga_id on operator_actions (saga_id);

create table persistent_calls (
  saga        text not null,
  tenant      text not null,
  saga_id     text not null,
  step        text not null,
  leases      jsonb not null default '{}',
  is_blocked  boolean not null default false,
  is_in_doubt boolean not null,
  result      jsonb,
  last_error  text,
  primary key (saga_id, step, saga, tenant)
);
