-- A payment that waits for the customer, or a hold that waits for its capture.
-- Older processes take every row of charges that is no refusal and no void for paid, so such a payment has no row there
-- yet. Its approval, capture, decline or compensation inserts that row, and the first insert wins.
create table deferred_charges (
  charge_key     text primary key,
  order_id       text not null,
  amount_minor   bigint not null check (amount_minor > 0),
  currency       text not null,
  capture        text not null check (capture in ('automatic', 'manual')),
  -- The secret part of the approval page's URL. Null if the customer has nothing to approve.
  approval_token text unique,
  return_url     text,
  -- When the hold was placed. The only column that is ever updated.
  authorized_at  timestamptz,
  created_at     timestamptz not null default clock_timestamp()
);
create index deferred_charges_order_id on deferred_charges (order_id);

-- One row per refund key. A failed refund is stored too, so that its repeats fail.
create table partial_refunds (
  refund_key   text primary key,
  charge_key   text not null,
  order_id     text not null,
  amount_minor bigint not null check (amount_minor > 0),
  failure_code text,
  created_at   timestamptz not null default clock_timestamp()
);
create index partial_refunds_charge_key on partial_refunds (charge_key);
create index partial_refunds_order_id on partial_refunds (order_id);

-- Serializes the writers of one charge until the transaction ends.
create function lock_charge(charge_key text) returns void language sql
as $$ select pg_advisory_xact_lock(hashtextextended('charge ' || charge_key, 0)) $$;

-- A compensation inserts the whole charge into refunds. This reduces it to what remains after the partial refunds.
-- It is a trigger so that it also applies to older processes, which know nothing of partial refunds.
create function refund_only_remainder() returns trigger language plpgsql as $$
declare
  refunded bigint;
begin
  perform lock_charge(new.charge_key);
  select sum(amount_minor) into refunded from partial_refunds
  where charge_key = new.charge_key and failure_code is null;
  if refunded is not null then
    new.amount_minor_64 := coalesce(new.amount_minor_64, new.amount_minor) - refunded;
    new.amount_minor := case when new.amount_minor_64 between 1 and 2147483647 then new.amount_minor_64 end;
  end if;
  return new;
end $$;
create trigger refund_only_remainder before insert on refunds
  for each row execute function refund_only_remainder();

-- If nothing remains, the compensation's row has the amount 0. It still blocks the charge's key.
alter table refunds
  drop constraint refunds_amount_check,
  add constraint refunds_amount_check check (coalesce(amount_minor_64, amount_minor, -1) >= 0) not valid;
