-- Whether the adapter has ever run live on this database. Nothing clears it. Null until an adapter has stored its mode.
alter table provider_status add column was_live boolean;
