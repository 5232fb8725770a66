-- A change and its event succeed or fail together. The worker repeats a write that fails, so the order waits until its
-- event can be written. The event is a copy of the row as jsonb, so no content of an order can make that write fail.
create or replace function webhook_write_event() returns trigger language plpgsql as $$
declare
  event_type text;
  source text;
begin
  if tg_table_name = 'orders' then
    event_type := webhook_order_event(new.status, new.steps);
    source := new.order_id || ':' || event_type;
  elsif tg_argv[0] = 'stuck' then
    -- A refund can get stuck once at each step.
    event_type := 'refund.needs_attention';
    source := concat_ws(':', new.refund_id, event_type, webhook_stuck_steps(new.steps));
  else
    event_type := webhook_refund_event(new.status, new.failed_later_at);
    source := new.refund_id || ':' || event_type;
  end if;

  if exists (select from webhook_endpoints where tenant = new.tenant) then
    perform webhook_add_event(new.tenant, event_type, new.order_id, source, to_jsonb(new), null);
  end if;
  return null;
end
$$;

-- It lets lists find refund-returned. Checkout does not write this table.
create index order_payments_returned on order_payments (order_id) where view @? '$.providerRefunds[*].returnedReason';
