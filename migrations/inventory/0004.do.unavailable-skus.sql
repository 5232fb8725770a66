-- The SKUs that a rejected reservation lacked, for its repeats. Null in other rows, and in those of older processes.
alter table reservations add column unavailable_skus text[];
