-- Only a pending payment needs the customer. A step that a shop has added may wait too.
create or replace function webhook_order_event(status text, steps jsonb) returns text language sql immutable as $$
  select case
    when status in ('confirmed', 'cancelled', 'needs_attention') then 'order.' || status
    when status = 'processing' and steps @? '$[*] ? (@.name == "payment" && exists(@.waitingSince) && !exists(@.endedAt))'
      then 'order.requires_action'
  end
$$;

create or replace function search_payment_id(steps jsonb, step_notes jsonb) returns text language sql immutable as $$
  select coalesce(
    jsonb_path_query_first(steps, '$[*] ? (@.name == "payment").details.paymentId'),
    step_notes #> '{payment,details,paymentId}') #>> '{}'
$$;

-- The details of an added step may be personal. A stored step keeps its compensation's outcome and its rejection's
-- code, which a document has in other fields.
create function redacted_step(name text, step jsonb, is_stored boolean) returns jsonb language sql immutable as $$
  select case when name in ('payment', 'inventory', 'capture', 'refund', 'restock') then step
    else (step - 'details') || jsonb_strip_nulls(jsonb_build_object('details', (
      select jsonb_object_agg(key, value) from jsonb_each(step -> 'details')
      where is_stored and (key = 'outcome' or key = 'code' and step ->> 'state' = 'refused'))))
  end
$$;

-- For an order's row or its document.
create function redacted_steps(subject jsonb, is_stored boolean) returns jsonb language plpgsql immutable as $$
begin
  if jsonb_typeof(subject -> 'steps') = 'array' then
    subject := jsonb_set(subject, '{steps}', (
      select coalesce(jsonb_agg(redacted_step(step ->> 'name', step, is_stored) order by n), '[]')
      from jsonb_array_elements(subject -> 'steps') with ordinality as steps (step, n)));
  end if;
  if jsonb_typeof(subject -> 'step_notes') = 'object' then
    subject := jsonb_set(subject, '{step_notes}', (
      select coalesce(jsonb_object_agg(key, redacted_step(key, value, is_stored)), '{}')
      from jsonb_each(subject -> 'step_notes')));
  end if;
  return subject;
end
$$;

create or replace function redact_row() returns trigger language plpgsql as $$
begin
  if tg_table_name = 'webhook_events' then
    new.snapshot := redacted_steps(new.snapshot, true);
    new.body := redacted(jsonb_set_lax(
      new.body::jsonb, '{data}', redacted_steps(new.body::jsonb -> 'data', false), false));
  end if;
  return jsonb_populate_record(new, redacted(redacted_steps(to_jsonb(new), true)));
end
$$;

create function redact_call_details() returns trigger language plpgsql as $$
begin
  if is_redacted(new.saga_id) then new.result := redacted_step(new.step, new.result, true); end if;
  return new;
end
$$;
create trigger redact_details before insert or update on persistent_calls for each row
  when (new.result ? 'details') execute function redact_call_details();
