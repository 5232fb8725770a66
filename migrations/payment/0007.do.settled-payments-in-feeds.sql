-- Both feeds also list a pending payment that has settled. A charge or a hold that never was pending stays out.
-- Triggers do it, so that the feeds have what processes of the previous release settle.

-- The demo service. An approved hold has no row in charges yet.
create or replace function note_charge_change(changed_key text) returns void language sql as $$
  select pg_advisory_xact_lock_shared(hashtextextended('charge changes', 0));
  insert into charge_changes (charge_key, order_id, position)
  select changed_key, order_id,
    greatest((extract(epoch from clock_timestamp()) * 1000000)::bigint, (select max(position) + 1 from charge_changes))
  from (select order_id from charges where charge_key = changed_key
    union all select order_id from deferred_charges where charge_key = changed_key limit 1) as charge
  on conflict (charge_key) do update set position = excluded.position;
$$;

create function note_end_of_wait() returns trigger language plpgsql as $$
begin
  perform note_charge_change(charge_key) from deferred_charges where charge_key = new.charge_key and authorized_at is null;
  return null;
end $$;
create trigger note_end_of_wait after insert on charges for each row execute function note_end_of_wait();

-- An ordinary hold is placed by the transaction that inserts its row.
create trigger note_approved_hold after update of authorized_at on deferred_charges
  for each row when (old.created_at < now()) execute function note_change_of_row();

-- The provider adapter.
alter table provider_payments
  -- Whether a charge has reported it as pending.
  add column was_pending boolean not null default false;
update provider_payments set was_pending = true where state = 'open' and payment_id is not null;

create trigger note_end_of_wait after update of state on provider_payments
  for each row when (old.was_pending and old.state = 'open' and new.state <> 'open') execute function provider_note_change();
