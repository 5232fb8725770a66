-- Of a pivot's resolve: whether the call has taken effect, or has not and never will. Null for any other action.
alter table saga_actions add column outcome text check (outcome in ('done', 'refused'));
