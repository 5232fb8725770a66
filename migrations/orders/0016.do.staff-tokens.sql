-- An operator's token with a limit is stored as the kind 'staff'. Releases that know no limits know no such kind either:
-- their API rejects the token, and their command does not rotate it.
alter table client_tokens
  -- The only tenant whose orders the token reaches. Null for all tenants.
  add column tenant text check (tenant ~ '^[A-Za-z0-9._-]{1,64}$'),
  add column is_read_only boolean not null default false,
  drop constraint client_tokens_kind_check,
  add constraint client_tokens_kind_check check (kind in ('tenant', 'operator', 'staff')),
  add constraint client_tokens_limits_check check ((kind = 'staff') = (tenant is not null or is_read_only));
