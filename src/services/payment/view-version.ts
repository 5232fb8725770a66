import { prepared } from '../../saga/internal/index.ts';
import type { Queryable } from '../../util/queryable.ts';

export const CLOCK_MICROSECONDS = '(extract(epoch from clock_timestamp()) * 1e6)::bigint';

const NEXT_VERSION = `
  insert into view_versions as v (charge_key, version) values ($1, ${CLOCK_MICROSECONDS})
  on conflict (charge_key) do update set version = greatest(excluded.version, v.version + 1)
  returning version::float8`;

/**
 * The `version` of a read of a charge. It grows after a restore, and after the clock goes back.
 * The caller holds the charge's lock, so that a higher version never has older contents.
 */
export async function nextVersion(tx: Queryable, chargeKey: string): Promise<number> {
  const [row] = (await tx.query<{ version: number }>(prepared(NEXT_VERSION, [chargeKey]))).rows;
  if (row === undefined) throw new Error(`Postgres returned no version for ${chargeKey}.`);
  return row.version;
}
