/** What sagas have committed, in a table that the library owns whatever table has their rows. */
import type pg from 'pg';
import { batchedRead } from './batched-read.ts';
import type { Ref } from './calls.ts';
import { migrateIfMissing } from './migrate.ts';

export type Results = ReturnType<typeof createResults>;

/** @param saga the workflow type. */
export function createResults(pool: pg.Pool, saga: string) {
  const readRow = batchedRead<'saga' | 'tenant' | 'id', { result: string }>(
    pool,
    ['saga', 'tenant', 'id'],
    'select result from saga_results where saga = k.saga and tenant = k.tenant and saga_id = k.id',
  );
  let isThere = false;
  /** A program that commits no result need not have the table. */
  const exists = async (): Promise<boolean> =>
    (isThere ||=
      (await pool.query("select where to_regclass('saga_results') is not null")).rowCount === 1);

  return {
    prepare: migrateIfMissing(pool, 'saga_results'),
    exists,

    /** @returns undefined if the saga has committed none. */
    async read({ tenant, id }: Ref): Promise<unknown> {
      const row = (await exists()) ? await readRow({ saga, tenant, id }) : undefined;
      return row && JSON.parse(row.result);
    },

    async insert(tx: pg.ClientBase, { tenant, id }: Ref, result: unknown): Promise<void> {
      await tx.query(
        `insert into saga_results (saga, tenant, saga_id, result) values ($1, $2, $3, $4)
         on conflict (saga_id, saga, tenant) do update set result = excluded.result`,
        [saga, tenant, id, JSON.stringify(result)],
      );
    },
  };
}
