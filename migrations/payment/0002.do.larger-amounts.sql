-- Changing the type of amount_minor would rewrite the tables and break the prepared statements of running processes.
-- Older processes write only amount_minor. Newer ones write amount_minor_64, and amount_minor too if the amount fits.
-- A row's amount is coalesce(amount_minor_64, amount_minor).
-- The checks are "not valid" so that the migration scans nothing. They apply to every later write.
alter table charges
  add column amount_minor_64 bigint,
  alter column amount_minor drop not null,
  add constraint charges_amount_check
    check (kind = 'void' or coalesce(amount_minor_64, amount_minor, 0) > 0) not valid;

-- An older process that tries to refund a large charge fails this check, and the caller retries.
alter table refunds
  add column amount_minor_64 bigint,
  alter column amount_minor drop not null,
  add constraint refunds_amount_check check (coalesce(amount_minor_64, amount_minor, 0) > 0) not valid;
