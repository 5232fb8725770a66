import type pg from 'pg';
import type { LedgerEntry } from '../payments.ts';

/** This many entries take about 20 MB. */
const MAX_ENTRIES = 100_000;

/** The ledger, derived from the adapter's rows. A refund made outside this service has the provider's id as its key. */
export async function readEntries(
  pool: pg.Pool,
  orderId: string | undefined,
): Promise<readonly LedgerEntry[]> {
  return (await pool.query<LedgerEntry>(ENTRIES, [orderId ?? null, MAX_ENTRIES])).rows.reverse();
}

const ENTRIES = `
  select e.kind, e.key, p.order_id as "orderId", e.amount::float8 as amount,
    case when e.kind <> 'void' then p.currency end as currency, e.at as "createdAt"
  from provider_payments as p, lateral (
    values ('authorize', p.charge_key, p.amount_minor, p.authorized_at, 1),
      ('charge', p.charge_key, p.amount_minor, p.charged_at, 2),
      ('void', p.charge_key, 0, p.voided_at, 3)
    union all
    select 'refund', coalesce(case when r.kind = 'compensation' then p.compensation_key end, r.refund_key),
      r.amount_minor, r.created_at, 4
    from provider_refunds as r where r.charge_key = p.charge_key and r.status = 'succeeded'
  ) as e (kind, key, amount, at, position)
  where e.at is not null and ($1::text is null or p.order_id = $1)
  order by e.at desc, e.position desc limit $2`;
