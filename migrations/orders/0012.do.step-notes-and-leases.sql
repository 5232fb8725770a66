-- What workers have seen of the calls, by step name. It lets a GET show an open order without a query to Temporal.
-- It is for display only, and includes the errors that were retried.
alter table orders add column step_notes jsonb, drop column last_errors;
alter table order_refunds add column step_notes jsonb, drop column last_errors;

-- Lets one worker at a time run the reconciler.
create table leases (
  name       text primary key,
  expires_at timestamptz not null
);
