/** The period queries of 0.6.0, which read whole tables. They define which orders `audit` and `doctor` must find. */

const OF_TENANT = 'from orders where ($3::text is null or tenant = $3)';

const PLACED = `${OF_TENANT} and created_at >= $1 and created_at < $2`;

const inPeriod = (time: string): string => `(${time})::timestamptz <@ tstzrange($1, $2)`;

const FAILED_REFUNDS = `
  select order_id from order_refunds where status = 'cancelled' or failed_later_at is not null
  union
  select order_id from order_payments where view @> '{"providerRefunds": [{"status": "failed"}]}'`;

export const RESOLVED = `
  select coalesce(r.order_id, a.saga_id) from operator_actions a left join order_refunds r on r.refund_id = a.saga_id
  where a.action = 'resolve' and a.step in ('payment', 'refund') and ${inPeriod('a.at')}
  union
  select order_id from order_payments, jsonb_array_elements(settlements) as settled where ${inPeriod(`settled ->> 'at'`)}
  union
  select order_id from (${FAILED_REFUNDS}) as failed,
    jsonb_array_elements((select settled_refunds from orders o where o.order_id = failed.order_id)) as settled
  where ${inPeriod(`settled ->> 'at'`)}`;

const CHANGED = `${OF_TENANT} and created_at < $1 and order_id in (
  select order_id from order_refunds where ${inPeriod('created_at')} or ${inPeriod('failed_later_at')}
  union
  select order_id from order_payments, jsonb_array_elements(view -> 'providerRefunds') as refund
  where ${inPeriod(`refund ->> 'createdAt'`)} or ${inPeriod(`seen_at ->> concat(refund ->> 'id', ':failed')`)}
  union
  select order_id from order_payments, unnest(dispute_changed_at) as changed_at where ${inPeriod('changed_at')}
  union
  ${RESOLVED}
  union
  select order_id from payment_reads where due_at = 'infinity' and ${inPeriod('created_at')}
  union
  select unnest($4::text[]))`;

export const COUNT = `select ((select count(*) ${PLACED}) + (select count(*) ${CHANGED}))::int as count`;

export const CHANGED_PAGE = `
  select order_id as id ${CHANGED} and ($5::text is null or order_id < $5) order by 1 desc limit $6`;
