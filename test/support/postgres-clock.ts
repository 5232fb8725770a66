import pg from 'pg';
import type { TestDatabase } from './postgres.ts';

export type ClockedPool = Awaited<ReturnType<typeof withOwnClock>>;

const shifted = (name: string, volatility: string): string => `
  create function public.${name}() returns timestamptz language sql ${volatility}
  as 'select pg_catalog.${name}() + ahead from public.test_clock';`;

/** A pool whose statements see a clock that the test can move. The defaults of columns keep the real time. */
export async function withOwnClock(database: TestDatabase) {
  await database.pool.query(`
    create table test_clock as select interval '0' as ahead;
    ${shifted('now', 'stable')} ${shifted('clock_timestamp', 'volatile')}`);
  const options = '-c search_path=public,pg_catalog';
  const pool = new pg.Pool({ connectionString: database.url, options });
  const setAhead = (by: string) => pool.query('update test_clock set ahead = $1', [by]);
  return {
    pool,
    async whileAhead<T>(by: string, act: () => Promise<T>): Promise<T> {
      await setAhead(by);
      return act().finally(() => setAhead('0'));
    },
  };
}
