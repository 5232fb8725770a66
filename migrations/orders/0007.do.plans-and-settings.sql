-- The steps that an order was accepted with. A restart or a repair uses them, whatever steps the current build has.
-- Null means workflow version 1: payment, then inventory.
alter table orders add column plan text[];

-- Settings that all processes share. The table has exactly one row.
create table settings (
  is_only_row      boolean primary key default true check (is_only_row),
  -- The input version of new orders. "order-saga upgrade" raises it once no older process is left.
  workflow_version integer not null
);
insert into settings (workflow_version) values (1);
