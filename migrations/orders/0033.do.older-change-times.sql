-- Each order's last change from before the triggers. This transaction of its own only reads orders, so it blocks none.
insert into order_change_times (changed_at, order_id, tenant, created_at)
select changed_at, order_id, tenant, created_at from orders join (
  select order_id, max(at) as changed_at from (
    select order_id, greatest(updated_at, cancel_requested_at, redacted_at) as at from orders
    where updated_at - created_at > interval '1 minute' or greatest(cancel_requested_at, redacted_at) > updated_at
    union all select order_id, updated_at from order_refunds
    union all select order_id, money_times_at(seen_at, '$.*') from order_payments
    union all select order_id, unnest(dispute_changed_at) from order_payments
    union all select order_id, at from order_money_times where is_resolve
  ) as changes group by order_id
) as last_changes using (order_id)
on conflict do nothing;

analyze order_change_times;
