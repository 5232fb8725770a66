import DataLoader from 'dataloader';
import type pg from 'pg';
import { prepared } from './prepared.ts';

const MAX_BATCH = 500;

/**
 * Makes a read of one row by its key. The reads of one turn of the event loop share a statement, which under load
 * saves most of the round trips. Nothing is cached.
 *
 * @param select names the key's parts as `k.<part>`.
 */
export function batchedRead<Part extends string, Row extends object>(
  pool: pg.Pool,
  parts: readonly Part[],
  select: string,
): (key: Readonly<Record<Part, string>>) => Promise<Row | undefined> {
  type Key = Readonly<Record<Part, string>>;
  const arrays = parts.map((_, index) => `$${index + 1}::text[]`).join(', ');
  // The limit makes Postgres look up each key, and not join the tables.
  const sql = `
    select k.place::integer, found.* from unnest(${arrays}) with ordinality as k (${parts.join(', ')}, place)
    cross join lateral (${select} limit 1) as found`;
  const readAll = async (keys: readonly Key[]): Promise<(Row | undefined)[]> => {
    const values = parts.map((part) => keys.map((key) => key[part]));
    const { rows } = await pool.query<Row & { place: number }>(prepared(sql, values));
    const byPlace = new Map(rows.map((row) => [row.place, row]));
    return keys.map((_, index) => byPlace.get(index + 1));
  };
  const loader = new DataLoader(readAll, {
    cache: false,
    maxBatchSize: MAX_BATCH,
    batchScheduleFn: (run) => void setImmediate(run),
  });
  // No stored text has a NUL, and Postgres would reject the whole batch.
  return async (key) =>
    parts.some((part) => key[part].includes('\0')) ? undefined : loader.load(key);
}
