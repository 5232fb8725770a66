-- A digest of the client's idempotency key. The provider stores it too, so it comes back after a restore.
alter table provider_payments add column key_digest text;
create index provider_payments_key_digest on provider_payments (key_digest) where key_digest is not null;
