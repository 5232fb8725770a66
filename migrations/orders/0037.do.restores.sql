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

-- Where the calls are stored: their table's OID, the cluster's ID, and the major version of Postgres.
create function home_of_calls() returns bigint[] language sql stable as $$
  select array['persistent_calls'::regclass::bigint, system_identifier, current_setting('server_version_num')::bigint / 10000]
  from pg_control_system()
$$;

-- Loading a dump changes the OID, unless an empty cluster hands out the same one again. A failover changes nothing.
-- pg_upgrade keeps the OID, and changes both the cluster and the version.
create function is_dump_of(home bigint[]) returns boolean language plpgsql stable strict as $$
declare
  present bigint[] := home_of_calls();
begin
  return home[1] <> present[1] or (home[2] <> present[2] and home[3] = present[3]);
end
$$;

-- home_of_calls() at a call's last attempt.
-- From here on, last_attempt_at is null if the call was neither stuck nor rejected at its last attempt.
alter table persistent_calls add column last_attempt_in bigint[];

-- A retry counts as its call's last attempt, so that the call is sent. A later restore holds the call again.
create function note_retry() returns trigger language plpgsql as $$
begin
  update persistent_calls set last_attempt_at = new.at, last_attempt_in = home_of_calls()
  where saga_id = new.saga_id and step = new.step;
  return null;
end
$$;

-- Only a new retry through the API counts. A reset can send a bare signal again with a new time, and a retry that is
-- rebuilt from a history, and so has been signalled, is from before the restore.
create trigger note_retry after insert on operator_actions for each row
  when (new.action = 'retry' and new.operator is not null and not new.is_signalled) execute function note_retry();

-- The same for the stored retries. A restore's SQL step may have run before this migration, and sets no finite time.
update persistent_calls c set last_attempt_in = home_of_calls(), last_attempt_at = greatest(last_attempt_at, (
  select max(at) from operator_actions a
  where (a.saga_id, a.step) = (c.saga_id, c.step) and a.action = 'retry' and a.operator is not null))
where result is null and isfinite(last_attempt_at);
