-- What operators have done about stuck calls. Rows are only added, and every run of a saga follows them.
-- The steps in a saga's own row are derived from this table and the next.
create table saga_actions (
  action_id    bigint generated always as identity primary key,
  -- The workflow type.
  saga         text not null,
  tenant       text not null,
  saga_id      text not null,
  step         text not null,
  action       text not null check (action in ('retry', 'resolve')),
  -- The name that the caller gave, and the authenticated one. The second is null for a signal sent through Temporal.
  who          text not null,
  operator     text,
  why          text not null,
  at           timestamptz not null,
  -- The only column that changes. Until it is true, the reconciler sends the signal.
  is_signalled boolean not null
);
create index saga_actions_saga_id on saga_actions (saga_id);

-- One row per compensation, or step of a forward-only saga, that has been called or acted on.
-- An attempt and a resolve both write this row, so each sees the other. No foreign key: the saga's row may be lost.
create table saga_calls (
  saga        text not null,
  tenant      text not null,
  saga_id     text not null,
  step        text not null,
  -- The attempts that have not stored a result, as {"token": [from, until]} in seconds since 1970.
  leases      jsonb not null default '{}',
  -- Whether attempts get no lease any more, because an operator has resolved the call.
  is_blocked  boolean not null default false,
  -- Whether an attempt may have taken effect without saying so.
  is_in_doubt boolean not null,
  -- Null until an attempt has settled the call. Then the fields that it adds to the step's record.
  result      jsonb,
  -- Null until an attempt has ended without settling the call.
  last_error  text,
  primary key (saga_id, step, saga, tenant)
);
