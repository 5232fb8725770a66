-- The demo service's capability "changes". The provider adapter does not use these columns and tables.
-- Only a rehearsal, or a payment method that exists for one, writes the new columns.

-- A refund has failed if it has a failure_code. Otherwise it is pending if it has a pending_reason.
alter table partial_refunds
  -- Made as if in a provider's dashboard. Its refund_key is its id.
  add column is_outside boolean not null default false,
  add column pending_reason text,
  -- When an accepted refund failed. Null also for a refund that was rejected at once.
  add column failed_at timestamptz;

alter table refunds
  -- Stays after a failure, until a repeat of the compensation finds that other refunds have returned the money.
  add column pending_reason text,
  add column failure_code text;

create table disputes (
  charge_key   text primary key references charges (charge_key),
  status       text not null,
  amount_minor bigint not null check (amount_minor > 0),
  reason       text not null
);

-- The feed: one row per charge that has changed since it was made.
create table charge_changes (
  charge_key text primary key,
  order_id   text not null,
  -- Microseconds of the database's clock. A sequence would repeat its values after a restore, behind the readers' cursors.
  position   bigint not null
);
create index charge_changes_position on charge_changes (position);

-- Writers share a lock until they commit, and a reader takes it alone. So no row commits behind a reader's cursor.
create function note_charge_change(changed_key text) returns void language sql as $$
  select pg_advisory_xact_lock_shared(hashtextextended('charge changes', 0));
  insert into charge_changes (charge_key, order_id, position)
  select charge_key, order_id,
    greatest((extract(epoch from clock_timestamp()) * 1000000)::bigint, (select max(position) + 1 from charge_changes))
  from charges where charge_key = changed_key
  on conflict (charge_key) do update set position = excluded.position;
$$;

-- Triggers, so that the refunds of older processes reach the feed too.
create function note_change_of_row() returns trigger language plpgsql as $$
begin
  perform note_charge_change(new.charge_key);
  return null;
end $$;
create trigger note_change after insert or update on partial_refunds for each row execute function note_change_of_row();
create trigger note_change after insert or update on refunds for each row execute function note_change_of_row();
create trigger note_change after insert or update on disputes for each row execute function note_change_of_row();
