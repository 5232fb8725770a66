import type pg from 'pg';

/** The newest workflow input version. Workers of de654b5 can run only version 1. */
export const WORKFLOW_VERSION = 2;

type Queryable = pg.Pool | pg.Client;

/** The version that new orders start with. */
export async function workflowVersion(db: Queryable): Promise<number> {
  const { rows } = await db.query<{ workflow_version: number }>(
    'select workflow_version from settings',
  );
  return rows[0]?.workflow_version ?? 1;
}

/** Starts new orders with the newest version. @returns false if they did already. */
export async function upgradeWorkflowVersion(db: Queryable): Promise<boolean> {
  const sql = 'update settings set workflow_version = $1 where workflow_version < $1';
  return (await db.query(sql, [WORKFLOW_VERSION])).rowCount === 1;
}
