-- While this table has its row, the APIs accept no new order.
create table checkout_pause (
  is_only_row boolean primary key default true check (is_only_row),
  who text not null,
  operator text not null,
  why text not null,
  since timestamptz not null default now()
);
