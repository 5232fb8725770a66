-- What staff have captured at the provider in place of the whole hold. The payment service cannot read such a payment,
-- so there is no view of it.
alter table orders add column captured_minor bigint;
