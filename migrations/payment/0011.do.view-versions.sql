-- The version that the last read of a charge has returned. A charge has a row only once it was read.
create table view_versions (
  charge_key text primary key,
  -- At least the clock in microseconds, so a restored database continues after the versions that it has lost.
  version    bigint not null
);
