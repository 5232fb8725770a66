import type pg from 'pg';

export interface Lease {
  readonly isHeld: boolean;
  /** Until it expires, whoever holds it. */
  readonly leftMs: number;
}

export type Leases = ReturnType<typeof createLeases>;

/** Leases in the table `leases`, by the database's clock. They need no session, so they work behind a pooler. */
export function createLeases(pool: pg.Pool, leases: string) {
  // An expiry that is too far away was written while the clock was ahead.
  const take = `
    with taken as (
      insert into ${leases} as l (name, holder, expires_at) values ($1, $2, now() + make_interval(secs => $3))
      on conflict (name) do update set holder = excluded.holder, expires_at = excluded.expires_at
      where l.holder = $2 or l.expires_at not between now() and clock_timestamp() + make_interval(secs => $3)
      returning 1
    )
    select exists (select from taken) as is_held,
      (select extract(epoch from expires_at - now())::float8 from ${leases} where name = $1) as left_seconds`;
  return {
    /** Takes a lease that has expired, or renews the holder's own. */
    async take(name: string, holder: string, seconds: number): Promise<Lease> {
      const [row] = (await pool.query<LeaseRow>(take, [name, holder, seconds])).rows;
      const isHeld = row?.is_held === true;
      // If another worker has just taken it, this statement still reads the old expiry.
      const seen = isHeld ? 0 : (row?.left_seconds ?? 0);
      return { isHeld, leftMs: (seen > 0 ? Math.min(seen, seconds) : seconds) * 1_000 };
    },
  };
}

interface LeaseRow {
  readonly is_held: boolean;
  readonly left_seconds: number | null;
}
