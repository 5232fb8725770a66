-- Redaction marks rows with redacted_at, and triggers erase the personal fields of a marked row at every write. So neither
-- a repair, a reset, an attempt in flight nor a process of an older release can bring them back from a history.

-- Running transactions lock these tables in different orders. Each try gives up before a deadlock would cost a victim.
do $$
declare
  usual_timeout text := current_setting('lock_timeout');
begin
  set local lock_timeout = 100;
  for try in 1 .. 50 loop
    begin
      lock table claims, orders, order_refunds, operator_actions, persistent_calls, webhook_events, webhook_deliveries;
      exit;
    exception when lock_not_available then
      if try = 50 then raise; end if;
      perform pg_sleep(0.1);
    end;
  end loop;
  perform set_config('lock_timeout', usual_timeout, true);
end
$$;

alter table orders add column redacted_at timestamptz;
alter table order_refunds add column redacted_at timestamptz;
alter table webhook_events add column redacted_at timestamptz;
alter table webhook_deliveries add column redacted_at timestamptz;

-- The one list of personal fields, by their names in rows and in documents, at any depth.
-- Errors count, because a service may quote the request. "reason" is free text only in a refund's request and document.
create function redacted(document jsonb, is_request boolean default false) returns jsonb language plpgsql immutable as $$
begin
  if jsonb_typeof(document) = 'array' then
    return (select coalesce(jsonb_agg(redacted(value) order by n), '[]') from jsonb_array_elements(document) with ordinality as e (value, n));
  elsif jsonb_typeof(document) is distinct from 'object' then
    return document;
  end if;
  return (select coalesce(jsonb_object_agg(key, case
    when value = 'null' then value
    when key in ('user_id', 'userId', 'reference', 'description', 'payment_customer', 'return_url', 'last_response') then 'null'
    when key = 'metadata' then '{}'
    when key in ('payment_method', 'who', 'why', 'lastError', 'compensationLastError')
      or key = 'reason' and (is_request or document ? 'refundId' and document -> 'steps' <> '[]')
      then '"[redacted]"'
    else redacted(value, key = 'request') end), '{}') from jsonb_each(document));
end
$$;

create function redact_row() returns trigger language plpgsql as $$
begin
  new := jsonb_populate_record(new, redacted(to_jsonb(new)));
  if tg_table_name = 'webhook_events' then new.body := redacted(new.body::jsonb); end if;
  return new;
end
$$;
create trigger redact before update on orders for each row when (new.redacted_at is not null) execute function redact_row();
create trigger redact before update on order_refunds for each row when (new.redacted_at is not null) execute function redact_row();
create trigger redact before update on webhook_events for each row when (new.redacted_at is not null) execute function redact_row();
create trigger redact before update on webhook_deliveries for each row when (new.redacted_at is not null) execute function redact_row();

create function is_redacted(id text) returns boolean language sql stable as $$
  select exists (select from orders where order_id = id and redacted_at is not null)
    or exists (select from order_refunds where refund_id = id and redacted_at is not null)
$$;

-- For the rows that belong to an order or a refund.
create function redact_part() returns trigger language plpgsql as $$
begin
  if tg_table_name = 'claims' then
    -- A key may contain an email address. A replay needs only its digest.
    if is_redacted(new.resource_id) then new.idempotency_key := null; end if;
  elsif not is_redacted(new.saga_id) then
    return new;
  elsif tg_table_name = 'persistent_calls' then
    new.result := redacted(new.result);
    if new.last_error is not null then new.last_error := '[redacted]'; end if;
  elsif tg_op = 'INSERT' then
    -- A finished saga takes no new action. This is a history's copy, which no longer equals the stored one.
    return null;
  else
    new := jsonb_populate_record(new, redacted(to_jsonb(new)));
  end if;
  return new;
end
$$;
create trigger redact before insert or update of idempotency_key on claims for each row execute function redact_part();
create trigger redact before insert or update on persistent_calls for each row execute function redact_part();
create trigger redact before insert or update on operator_actions for each row execute function redact_part();

-- The caller holds the locks of the records and the order, and has checked that the order and its refunds have ended.
-- Each statement sees what the writers that the previous one waited for have added.
create function redact_order(id text) returns void language plpgsql as $$
declare
  saga_ids text[] := id || array(select refund_id from order_refunds where order_id = id);
begin
  update claims set idempotency_key = null where resource_id = any (saga_ids);
  update order_refunds set redacted_at = coalesce(redacted_at, now()) where order_id = id;
  update orders set redacted_at = coalesce(redacted_at, now()) where order_id = id;
  update operator_actions set why = why where saga_id = any (saga_ids);
  update persistent_calls set result = result where saga_id = any (saga_ids);
  update order_payments set settlements = redacted(settlements) where order_id = id;
  update webhook_events set redacted_at = now() where order_id = id;
  update webhook_deliveries set redacted_at = now() where event_id in (select event_id from webhook_events where order_id = id);
end
$$;
