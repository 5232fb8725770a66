/** The SQL for `provider_changes`. Its migration describes the columns, and has the triggers that add most rows. */
import type pg from 'pg';
import { inTransaction } from '../../../saga/postgres/index.ts';
import type { ChangePage, ChargeRef } from '../payments.ts';
import { CLOCK_MICROSECONDS } from '../view-version.ts';

const PAGE_SIZE = 100;

/** Puts charges at the end of the feed. */
export async function noteChanges(pool: pg.Pool, charges: readonly ChargeRef[]): Promise<void> {
  if (charges.length === 0) return;
  await pool.query(
    `insert into provider_changes (charge_key, order_id)
     select distinct * from unnest($1::text[], $2::text[]) order by 1
     on conflict (charge_key) do update set position = null`,
    [charges.map(({ chargeKey }) => chargeKey), charges.map(({ orderId }) => orderId)],
  );
}

/** A cursor from the future, as after a restore to a server whose clock is behind, starts again. */
export async function readChanges(pool: pg.Pool, cursor = '0'): Promise<ChangePage> {
  const { rows: status } = await pool.query<{ after: string; hasNew: boolean }>(
    `select (case when $1 > greatest(last_position, ${CLOCK_MICROSECONDS}) then 0 else $1::bigint end)::text as after,
       exists (select from provider_changes where position is null) as "hasNew" from provider_status`,
    [cursor],
  );
  const { after = '0', hasNew = false } = status[0] ?? {};
  if (hasNew) await assignPositions(pool);
  const { rows } = await pool.query<ChargeRef & { at: string }>(
    `select charge_key as "chargeKey", order_id as "orderId", position::text as at
     from provider_changes where position > $1 order by position limit $2`,
    [after, PAGE_SIZE],
  );
  return {
    changes: rows.map(({ chargeKey, orderId }) => ({ chargeKey, orderId })),
    cursor: rows.at(-1)?.at ?? after,
    hasMore: rows.length === PAGE_SIZE,
  };
}

/** The lock on `provider_status` makes these transactions commit in the order of their positions. */
function assignPositions(pool: pg.Pool): Promise<void> {
  return inTransaction(pool, async (tx) => {
    const { rows } = await tx.query<{ last: string }>(
      `update provider_status set last_position = greatest(last_position, ${CLOCK_MICROSECONDS}) + $1
       returning last_position::text as last`,
      [PAGE_SIZE],
    );
    await tx.query(
      `with fresh as (select charge_key from provider_changes where position is null limit $2 for update skip locked)
       update provider_changes as c set position = $1::bigint - f.back
       from (select charge_key, row_number() over () - 1 as back from fresh) as f where f.charge_key = c.charge_key`,
      [rows[0]?.last, PAGE_SIZE],
    );
  });
}
