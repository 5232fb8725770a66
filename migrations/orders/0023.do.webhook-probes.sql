alter table webhook_failures
  -- Of the last failed attempt. Null if that got no response, or was made before this version.
  add column last_status_code integer,
  -- When a first attempt last failed. Retries do not move it.
  add column last_probed_at timestamptz not null default now();

create or replace function webhook_count_attempt() returns trigger language plpgsql as $$
begin
  if new.status = 'succeeded' then
    delete from webhook_failures where endpoint_id = new.endpoint_id and event_type = new.event_type;
  else
    insert into webhook_failures as f (endpoint_id, event_type, last_status_code)
    values (new.endpoint_id, new.event_type, new.last_status_code)
    on conflict (endpoint_id, event_type) do update set
      failures = f.failures + 1,
      last_failed_at = now(),
      last_status_code = new.last_status_code,
      last_probed_at = case when new.round_attempts = 1 then now() else f.last_probed_at end;
  end if;
  return null;
end
$$;
