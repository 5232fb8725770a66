import type pg from 'pg';

export interface Lease {
  readonly isTaken: boolean;
  /** The time until the lease expires, whoever holds it. */
  readonly leftMs: number;
}

export type Leases = {
  /** Takes a lease that has expired. Nobody renews or releases one. */
  take(name: string, seconds: number): Promise<Lease>;
};

/** Leases in the table `leases`, by the database's clock. They need no session, so they work behind a pooler. */
export function createLeases(pool: pg.Pool, leases: string): Leases {
  // An expiry that is too far away was written while the clock was ahead.
  const take = `
    with taken as (
      insert into ${leases} as l (name, expires_at) values ($1, now() + make_interval(secs => $2))
      on conflict (name) do update set expires_at = excluded.expires_at
      where l.expires_at not between now() and clock_timestamp() + make_interval(secs => $2)
      returning 1
    )
    select exists (select from taken) as is_taken,
      (select extract(epoch from expires_at - now())::float8 from ${leases} where name = $1) as left_seconds`;
  return {
    async take(name, seconds) {
      const [row] = (await pool.query<LeaseRow>(take, [name, seconds])).rows;
      const isTaken = row?.is_taken === true;
      // If another worker has just taken it, this statement still reads the old expiry.
      const seen = isTaken ? 0 : (row?.left_seconds ?? 0);
      return { isTaken, leftMs: (seen > 0 ? Math.min(seen, seconds) : seconds) * 1_000 };
    },
  };
}

interface LeaseRow {
  readonly is_taken: boolean;
  readonly left_seconds: number | null;
}
