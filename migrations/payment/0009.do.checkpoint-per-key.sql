-- A key of another account lists none of the shop's events, so its polls must not move the right key's checkpoint.
alter table provider_status
  -- The digest of the key that events_since belongs to. Empty if the key is unknown.
  add column events_key  text not null default '',
  -- By digest, where the polls with each earlier key have stopped.
  add column events_left jsonb not null default '{}';
