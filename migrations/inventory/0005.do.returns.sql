-- One row per return of a reservation's units. A release then holds only the units that no return has.
-- Both write under the lock of the reservation's row, which they take after their key and before the stock.
create table returns (
  return_key      text primary key,
  reservation_key text not null references reservations (reservation_key),
  order_id        text not null,
  items           jsonb not null check (jsonb_typeof(items) = 'array'), -- [{sku, quantity}]
  created_at      timestamptz not null default clock_timestamp()
);
create index returns_reservation_key on returns (reservation_key);
create index returns_order_id on returns (order_id);
create index returns_created_at on returns (created_at);
