-- Changing the type of amount_minor would rewrite the table and break the prepared statements of running processes.
-- Older processes write only amount_minor. Newer ones write amount_minor_64, and amount_minor too if the amount fits.
-- An order's amount is coalesce(amount_minor_64, amount_minor).
-- The checks are "not valid" so that the migration scans nothing. They apply to every later write.
alter table orders
  add column amount_minor_64 bigint,
  alter column amount_minor drop not null,
  add constraint orders_amount_check check (coalesce(amount_minor_64, amount_minor, 0) > 0) not valid,
  -- The API limits their lengths.
  drop constraint orders_user_id_check,
  add constraint orders_user_id_check check (user_id <> '') not valid,
  drop constraint orders_payment_method_check,
  add constraint orders_payment_method_check check (payment_method <> '') not valid;
