-- What the provider adapter needs for the capability "changes". The demo service does not use it.

alter table provider_payments
  -- {id, status, amount, reason}. Null if the provider has reported no dispute.
  add column dispute         jsonb,
  -- When the read that returned the dispute began. Of two reads, the later one wins.
  add column dispute_read_at timestamptz;
create index provider_payments_unsettled on provider_payments (payment_id) where state in ('open', 'authorized');

alter table provider_refunds
  -- The provider's reason. Null unless the refund is pending.
  add column pending_reason text,
  -- When the provider made the refund, by its clock. Null if that is not known.
  add column made_at        timestamptz,
  -- Numbers a partial refund's idempotency keys. It goes up only if the provider has stored a rejection under one.
  add column attempt        integer not null default 0;
create index provider_refunds_made_at on provider_refunds (made_at);

-- The feed: one row per charge that has changed.
create table provider_changes (
  charge_key text primary key,
  order_id   text not null,
  -- Null after a change. The feed's reader then sets it, so positions follow commit order.
  -- It is at least the clock in microseconds, so a restored database continues after any earlier cursor.
  position   bigint unique
);

-- Triggers fill the feed, so that it also has the changes made by processes of the previous release.
create function provider_note_change() returns trigger language plpgsql set search_path from current as $$
begin
  insert into provider_changes (charge_key, order_id) values (new.charge_key, new.order_id)
  on conflict (charge_key) do update set position = null;
  return null;
end $$;

create trigger note_new_refund after insert on provider_refunds
  for each row when (new.refund_id is not null) execute function provider_note_change();
create trigger note_changed_refund after update on provider_refunds
  for each row when (new.refund_id is not null and (new.status, new.pending_reason) is distinct from (old.status, old.pending_reason))
  execute function provider_note_change();
create trigger note_dispute_or_late_payment after update on provider_payments
  for each row when (new.dispute is distinct from old.dispute or (new.is_compensated and new.state = 'paid' and old.state <> 'paid'))
  execute function provider_note_change();

-- The existing charges whose orders may show wrong amounts.
insert into provider_changes (charge_key, order_id)
select charge_key, order_id from provider_refunds where refund_id is not null and (kind = 'outside' or status <> 'succeeded')
union all
select charge_key, order_id from provider_payments where is_compensated and payment_id is not null and state in ('open', 'authorized', 'paid')
on conflict do nothing;

-- One row, which the replicas share so that their number does not multiply the reads at the provider.
create table provider_status (
  is_only_row    boolean primary key default true check (is_only_row),
  -- When a replica last worked on the list of payments, and on the list of events.
  listed_at      timestamptz not null default '-infinity',
  polled_at      timestamptz not null default '-infinity',
  -- No row of the feed has ever had a higher position.
  last_position  bigint not null default 0,
  -- Where the next poll of events begins. Null before the first.
  events_since   timestamptz,
  -- The events that the last poll put into the feed or had already seen. Polls overlap.
  handled_events text[] not null default '{}',
  -- The last fault of the shop's own account. Null if there was none.
  fault          text,
  fault_at       timestamptz
);
insert into provider_status default values;
