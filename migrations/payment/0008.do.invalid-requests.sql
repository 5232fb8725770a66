-- The provider's explanation of the last payment that it rejected as invalid. Null if there was none.
-- A customer can cause one, so it must not replace a fault of the shop's account.
alter table provider_status
  add column invalid_request    text,
  add column invalid_request_at timestamptz;
