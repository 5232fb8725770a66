-- The one table that the service adds to your database. It has a row for each step key.
create table if not exists stock_reservations (
  reservation_key text primary key,
  order_id        text not null,
  -- 'voided': the release came first. The row blocks the reservation if it arrives later.
  state           text not null check (state in ('reserved', 'rejected', 'released', 'voided')),
  items           jsonb not null default '[]',
  created_at      timestamptz not null default now(),
  -- Both are null unless the state is 'released'.
  release_key     text,
  released_at     timestamptz
);

create index if not exists stock_reservations_order_id on stock_reservations (order_id);
