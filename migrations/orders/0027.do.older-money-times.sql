-- The times from before the triggers. This transaction of its own only reads orders and payments, so it blocks no order.
insert into order_money_times (is_resolve, at, order_id)
select is_resolve, at, order_id from order_payments, money_times_of(view, seen_at, dispute_changed_at, settlements)
union
select true, at, order_id from orders, money_times_at(settled_refunds, '$[*].at') as at where settled_refunds is not null
on conflict do nothing;

analyze order_money_times;
