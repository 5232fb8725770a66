import type pg from 'pg';

/** The names of statements, by their text. They are the same in every connection of this process. */
const names = new Map<string, string>();

/**
 * Marks a frequent statement. A pool whose connections have a session each may prepare it under `statementName`.
 * Any other pool sends it as it is, which also works behind PgBouncer.
 *
 * @param text a constant, because a session keeps every statement that it has prepared.
 */
export function prepared(text: string, values: unknown[]): pg.QueryConfig {
  if (!names.has(text)) names.set(text, `order_saga_${names.size + 1}`);
  return { text, values };
}

/** @returns undefined for a query that `prepared` has not marked. */
export const statementName = (query: unknown): string | undefined =>
  names.get((Object(query) as pg.QueryConfig).text);

/** Whether a connection ends at a pooler. A pooler makes up the process ID that it reports at login. */
export async function isBehindPooler(client: pg.Client): Promise<boolean> {
  const { rows } = await client.query<{ pid: number }>('select pg_backend_pid() as pid');
  return rows[0]?.pid !== Reflect.get(client, 'processID');
}
