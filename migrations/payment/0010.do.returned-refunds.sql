-- Why a refund that had succeeded is open again, as after the bank has returned it. It counts only while the status is
-- 'succeeded', because processes of the previous release do not clear it.
alter table provider_refunds add column returned_reason text;

create trigger note_returned_refund after update on provider_refunds
  for each row when (new.returned_reason is distinct from old.returned_reason)
  execute function provider_note_change();
