-- Running transactions lock these tables in different orders. Each try gives up before a deadlock would cost a victim.
do $$
declare
  usual_timeout text := current_setting('lock_timeout');
begin
  set local lock_timeout = 100;
  for try in 1 .. 50 loop
    begin
      lock table order_refunds, operator_actions, payment_reads in share mode;
      exit;
    exception when lock_not_available then
      if try = 50 then raise; end if;
      perform pg_sleep(0.1);
    end;
  end loop;
  perform set_config('lock_timeout', usual_timeout, true);
end
$$;

-- The refunds, the resolves and the unreadable payments of a period, for audit and doctor.
-- Building these blocks writes to the three tables. An ordinary order only reads them.
create index order_refunds_created on order_refunds (created_at);
create index order_refunds_failed_later on order_refunds (failed_later_at) where failed_later_at is not null;
create index operator_actions_resolved on operator_actions (at) where action = 'resolve';
create index payment_reads_unreadable on payment_reads (created_at) where due_at = 'infinity';
