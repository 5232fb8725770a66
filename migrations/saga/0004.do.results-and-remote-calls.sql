-- What a saga has committed. It is written in the transaction of the decision, and never changes.
-- No foreign key: the saga's row may be in a table of the application.
create table saga_results (
  -- The workflow type.
  saga    text not null,
  tenant  text not null,
  saga_id text not null,
  -- JSON as text, because jsonb reorders fields and rejects \u0000.
  result  text not null,
  primary key (saga_id, saga, tenant)
);

-- One row per step key of a remoteStep. It is committed before each call to the third party.
create table saga_remote_calls (
  key             text primary key,
  -- The step's input as JSON, for a repeat by the compensation. Null until the first call.
  request         text,
  -- How many calls have begun. The next one must find this number unchanged.
  calls           integer not null default 0,
  first_called_at timestamptz,
  -- Until when a call without a definite result may still take effect. Null if there was no such call.
  in_doubt_until  timestamptz,
  -- What the party has returned, and its rejection, as JSON.
  result          text,
  rejection       text,
  -- The tombstone: set when the compensation begins. No forward call begins afterwards.
  voided_at       timestamptz,
  compensated_at  timestamptz,
  created_at      timestamptz not null default now()
);

-- For lists, and for the purge of finished sagas.
create index saga_instances_created on saga_instances (workflow, created_at, id);
