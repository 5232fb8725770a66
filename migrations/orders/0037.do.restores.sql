-- Running transactions lock these tables in different orders. Each try gives up before a deadlock would cost a victim.
do $$
declare
  usual_timeout text := current_setting('lock_timeout');
begin
  set local lock_timeout = 100;
  for try in 1 .. 50 loop
    begin
      lock table settings, persistent_calls, operator_actions;
      exit;
    exception when lock_not_available then
      if try = 50 then raise; end if;
      perform pg_sleep(0.1);
    end;
  end loop;
  perform set_config('lock_timeout', usual_timeout, true);
end
$$;

-- Part of each charge's key digest. A restore keeps it, and a new installation draws another. So two deployments on one
-- provider's account may use the same idempotency keys.
alter table settings add column deployment_id uuid not null default gen_random_uuid();

-- This table's OID at a call's last attempt. Loading a dump changes the OID. A failover and pg_upgrade do not.
-- From here on, last_attempt_at is null if the call was neither stuck nor rejected at its last attempt.
alter table persistent_calls add column last_attempt_in oid;
update persistent_calls set last_attempt_in = tableoid where result is null and last_attempt_at is not null;

-- A retry counts as its call's last attempt, so that the call is sent. A later restore holds the call again.
create function note_retry() returns trigger language plpgsql as $$
begin
  update persistent_calls set last_attempt_at = new.at, last_attempt_in = tableoid
  where saga_id = new.saga_id and step = new.step;
  return null;
end
$$;

-- A reset can send a bare signal again with a new time, so only a retry through the API counts.
create trigger note_retry after insert on operator_actions for each row
  when (new.action = 'retry' and new.operator is not null) execute function note_retry();
