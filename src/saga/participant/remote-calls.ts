/** The rows of `saga_remote_calls`. Each statement stands alone, so no transaction is open during a call. */
import type pg from 'pg';
import { explainMissingTable } from '../postgres/migrate.ts';
import { prepared } from '../postgres/prepared.ts';

/** What is known of a step key. Times are in seconds, by the database's clock. */
export interface RemoteRow {
  readonly calls: number;
  /** JSON, like the next two. */
  readonly request: string | null;
  readonly result: string | null;
  readonly rejection: string | null;
  /** The seconds since the first call. */
  readonly age: number | null;
  /** For how much longer a call without a definite result may take effect. Null if there was no such call. */
  readonly doubt: number | null;
  readonly isVoided: boolean;
  readonly isCompensated: boolean;
}

/** A call that has begun. */
export interface Begun {
  readonly key: string;
  readonly nth: number;
}

const fromNow = (seconds: string): string => `now() + make_interval(secs => ${seconds}::float8)`;

/** How far the first call is in the future. The clock was ahead by at least that much, so both times move back by it. */
const AHEAD = `greatest(c.first_called_at - clock_timestamp(), '0')`;

const SQL = {
  open: `
    insert into saga_remote_calls as c (key, voided_at) values ($1, case when $2 then now() end)
    on conflict (key) do update set voided_at = coalesce(c.voided_at, excluded.voided_at),
      first_called_at = c.first_called_at - ${AHEAD}, in_doubt_until = c.in_doubt_until - ${AHEAD}
    returning calls, request, result, rejection, extract(epoch from now() - first_called_at)::float8 as age,
      extract(epoch from in_doubt_until - now())::float8 as doubt,
      voided_at is not null as "isVoided", compensated_at is not null as "isCompensated"`,
  begin: `
    update saga_remote_calls set calls = calls + 1, request = coalesce(request, $3),
      first_called_at = coalesce(first_called_at, now()), in_doubt_until = greatest(in_doubt_until, ${fromNow('$4')})
    where key = $1 and calls = $2 and result is null and compensated_at is null and (voided_at is not null) = $5`,
  /** A call that has begun since then keeps its own doubt. */
  end: `
    update saga_remote_calls set rejection = coalesce(rejection, $4),
      in_doubt_until = case when calls = $2 then ${fromNow('$3')} else in_doubt_until end
    where key = $1`,
  clearRejection: `
    update saga_remote_calls set rejection = null, in_doubt_until = coalesce(in_doubt_until, case when $3 then now() end)
    where key = $1 and rejection = $2`,
  storeResult: `
    update saga_remote_calls set result = $2 where key = $1 and result is null
    returning compensated_at is not null as "isLate"`,
  markCompensated: `
    update saga_remote_calls set compensated_at = coalesce(compensated_at, now())
    where key = $1 and (result is not null) = $2 and ($2 or calls = $3)`,
  settle: 'update saga_remote_calls set in_doubt_until = now() where key = $1',
};

export function remoteCalls(pool: pg.Pool) {
  const run = <Row extends object>(sql: string, ...values: unknown[]) =>
    pool.query<Row>(prepared(sql, values)).catch(explainMissingTable);

  return {
    /** Reads a key's row, or inserts it. @param voids sets the tombstone. */
    async open(key: string, voids: boolean): Promise<RemoteRow> {
      const [row] = (await run<RemoteRow>(SQL.open, key, voids)).rows;
      if (row === undefined) throw new Error(`Postgres returned no row for ${key}.`);
      return row;
    },

    /** Commits the intent of a call. @returns undefined if the row is no longer as it was read. */
    async begin(
      key: string,
      row: RemoteRow,
      request: string,
      doubt: number,
    ): Promise<Begun | undefined> {
      const { rowCount } = await run(SQL.begin, key, row.calls, request, doubt, row.isVoided);
      return rowCount === 1 ? { key, nth: row.calls + 1 } : undefined;
    },

    /** Stores that a call has ended without a result. */
    async end({ key, nth }: Begun, doubt: number | null, rejection: string | null): Promise<void> {
      await run(SQL.end, key, nth, doubt, rejection);
    },

    /** @param isInDoubt makes the next call look for a booking first. */
    async clearRejection(key: string, rejection: string, isInDoubt: boolean): Promise<void> {
      await run(SQL.clearRejection, key, rejection, isInDoubt);
    },

    /** The first result stays. @returns whether this is one that the finished compensation has missed. */
    async storeResult(key: string, result: unknown): Promise<boolean> {
      const json = JSON.stringify(result ?? null);
      return (await run<{ isLate: boolean }>(SQL.storeResult, key, json)).rows[0]?.isLate === true;
    },

    /** @returns false if the row has gained a call or a result since it was read. */
    async markCompensated(key: string, { result, calls }: RemoteRow): Promise<boolean> {
      return (await run(SQL.markCompensated, key, result !== null, calls)).rowCount === 1;
    },

    async settle(key: string): Promise<void> {
      await run(SQL.settle, key);
    },
  };
}
