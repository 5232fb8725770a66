-- What workers have seen of the calls, by step name. It is for display only.
alter table saga_instances add column step_notes jsonb;

-- Lets one worker at a time run the reconciler.
create table saga_leases (
  name       text primary key,
  expires_at timestamptz not null
);
