-- Each change of a payment's dispute, oldest first, as [{"at", "id", "status", "amount"}]. The view has only the last.
alter table order_payments add column dispute_changes jsonb not null default '[]';

-- The earlier statuses of the present dispute count with its present amount, because no other was stored.
-- Some rows have the time of the present status only in dispute_changed_at.
update order_payments set dispute_changes = (
  select jsonb_agg(jsonb_build_object('at', at, 'id', dispute ->> 'id', 'status', status, 'amount', dispute -> 'amount')
    order by at, status = dispute ->> 'status')
  from (select view -> 'dispute' as dispute) as present, lateral (
    select substr(key, length(dispute ->> 'id') + 2) as status, value::timestamptz as at
    from jsonb_each_text(seen_at) where starts_with(key, (dispute ->> 'id') || ':')
    union all
    select dispute ->> 'status', greatest(max(value::timestamptz), dispute_changed_at[cardinality(dispute_changed_at)])
    from jsonb_each_text(seen_at) where starts_with(key, (dispute ->> 'id') || ':')
  ) as statuses where at is not null)
where view -> 'dispute' <> 'null' and dispute_changed_at is not null;

-- As a trigger, it also covers the rows that processes of an older release write.
create or replace function note_dispute_change() returns trigger language plpgsql as $$
begin
  if new.view -> 'dispute' <> coalesce(old.view -> 'dispute', 'null') then
    new.dispute_changed_at := new.dispute_changed_at || now();
    new.dispute_changes := new.dispute_changes || jsonb_build_object('at', clock_timestamp(),
      'id', new.view #> '{dispute,id}', 'status', new.view #> '{dispute,status}', 'amount', new.view #> '{dispute,amount}');
  end if;
  return new;
end
$$;
