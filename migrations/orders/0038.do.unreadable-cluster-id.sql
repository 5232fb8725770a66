-- Some hosts let no role call pg_control_system(). The cluster's ID is then null, and only the table's OID tells a dump.
create or replace function home_of_calls() returns bigint[] language plpgsql stable as $$
declare
  cluster_id bigint;
begin
  if has_function_privilege('pg_control_system()', 'execute') then
    select system_identifier into cluster_id from pg_control_system();
  end if;
  return array['persistent_calls'::regclass::bigint, cluster_id, current_setting('server_version_num')::bigint / 10000];
end
$$;
