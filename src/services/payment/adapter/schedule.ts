/**
 * When the provider's lists are read. Stripe allows 500 reads per payment, and at least 10,000 a month. So the pause
 * grows with the time since the last payment or change, and one replica reads for all.
 */
import type pg from 'pg';

/** `share` is the pause as a share of the idle time. */
const SCHEDULES = {
  /** An idle deployment makes 120 reads a month. */
  payments: { column: 'listed_at', share: 0.5, minSeconds: 60, maxSeconds: 6 * 3_600 },
  /** An idle deployment makes 2,880 reads a month, and a single payment adds about 60. */
  events: { column: 'polled_at', share: 0.1, minSeconds: 5, maxSeconds: 15 * 60 },
} as const;

/** The longest pause between polls of events while an order waits for its payment. No order waits for over a week. */
const PENDING_SECONDS = `(
  select 30 from provider_payments where state = 'open' and was_pending and not is_compensated
    and created_at > now() - interval '7 days' limit 1)`;

type List = keyof typeof SCHEDULES;

/**
 * A pause that begins in the future was started while the clock was ahead, and is over.
 *
 * @returns whether the list is due. Only one caller gets true, and the next pause starts.
 */
export async function takeTurn(pool: pg.Pool, list: List): Promise<boolean> {
  const { column, share, minSeconds, maxSeconds } = SCHEDULES[list];
  const longest = list === 'events' ? `least($3::int, ${PENDING_SECONDS})` : '$3::int';
  const { rowCount } = await pool.query(
    `update provider_status set ${column} = now()
     where ${column} > clock_timestamp()
       or ${column} <= now() - least(${longest} * interval '1 s', greatest($2::int * interval '1 s', $1::float8 *
       (now() - greatest((select max(created_at) from provider_payments), to_timestamp(last_position / 1e6)))))`,
    [share, minSeconds, maxSeconds],
  );
  return rowCount === 1;
}

/** Starts the pause again, so that no other replica begins a listing that is in progress. */
export async function keepTurn(pool: pg.Pool, list: List): Promise<void> {
  await pool.query(`update provider_status set ${SCHEDULES[list].column} = now()`);
}
