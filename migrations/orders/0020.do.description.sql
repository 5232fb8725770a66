-- Part of the workflow's input. The function "redacted" erases it.
alter table orders add column description text;
