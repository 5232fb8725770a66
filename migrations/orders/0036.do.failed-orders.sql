-- The event order.failed. An order gets it when its decision becomes 'undo', which happens once. Its compensations may
-- last for days after that. No endpoint could ask for the type so far, so orders that are already decided get none.
-- As a trigger, it covers every writer: a workflow, a repair, and a process of an older release.
create function webhook_write_failure() returns trigger language plpgsql as $$
begin
  -- Without a subscriber, the row is not copied.
  if exists (
    select from webhook_endpoints where tenant = new.tenant and status <> 'deleted' and 'order.failed' = any (events)
  ) then
    perform webhook_add_event(new.tenant, 'order.failed', new.order_id, new.order_id || ':order.failed', to_jsonb(new), null);
  end if;
  return null;
end
$$;

-- A row that is rebuilt after a restore may be decided when it is inserted.
create trigger webhook_on_failed_insert after insert on orders for each row
  when (new.decision = 'undo')
  execute function webhook_write_failure();
create trigger webhook_on_failed_update after update of decision on orders for each row
  when (new.decision = 'undo' and old.decision is distinct from 'undo')
  execute function webhook_write_failure();
