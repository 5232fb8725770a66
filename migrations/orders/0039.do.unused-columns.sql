-- A delivery that has not changed since it got the column event_type has none, and a resend needs it. Every statement
-- that adds a delivery sets it. This scan comes before the tables' locks, so it blocks no order. The purge skips the
-- locked events. It would otherwise wait for their deliveries, and keep this transaction from locking that table.
with untyped as materialized (
  select event_id, type from webhook_events
  where event_id in (select event_id from webhook_deliveries where event_type is null)
  for key share
)
update webhook_deliveries d set event_type = untyped.type
from untyped where d.event_id = untyped.event_id and d.event_type is null;

-- Running transactions lock these tables in different orders. Each try gives up before a deadlock would cost a victim.
do $$
declare
  usual_timeout text := current_setting('lock_timeout');
begin
  set local lock_timeout = 100;
  for try in 1 .. 50 loop
    begin
      lock table order_refunds, webhook_endpoints, webhook_deliveries, settings;
      exit;
    exception when lock_not_available then
      if try = 50 then raise; end if;
      perform pg_sleep(0.1);
    end;
  end loop;
  perform set_config('lock_timeout', usual_timeout, true);
end
$$;

drop trigger webhook_event_type on webhook_deliveries;
drop function webhook_set_event_type();

-- Nothing changes workflow_version any more. complete_resolve() still reads it, and level_4_since.
drop trigger note_level_4 on settings;
drop function note_level_4();

alter table webhook_endpoints drop column failures, drop column paused_until;
alter table order_refunds drop column duplicate_warning;
