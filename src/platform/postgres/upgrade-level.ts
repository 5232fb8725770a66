/** `order-saga upgrade` raises a deployment's level, which turns on what older processes cannot handle. */
import type pg from 'pg';

export const LEVELS = {
  /** Orders start with workflow input version 2. Workers of de654b5 can run only version 1. */
  workflowVersion2: 2,
  /** Every worker takes leases and knows the newer response texts. Those of dd6131c do not. */
  storedActions: 3,
} as const;

export const NEWEST_LEVEL = LEVELS.storedActions;

type Queryable = pg.Pool | pg.Client;

/** The column has its name from level 2, and released processes read it. */
export async function levelOf(db: Queryable): Promise<number> {
  const { rows } = await db.query<{ level: number }>(
    'select workflow_version as level from settings',
  );
  return rows[0]?.level ?? 1;
}

/** @returns false if the deployment was at the newest level already. */
export async function raiseLevel(db: Queryable): Promise<boolean> {
  const sql = 'update settings set workflow_version = $1 where workflow_version < $1';
  return (await db.query(sql, [NEWEST_LEVEL])).rowCount === 1;
}

/** Makes a check for a level. The level only ever rises, so it is read until it is reached. */
export function levelCheck(db: Queryable, level: number): () => Promise<boolean> {
  let isReached = false;
  return async () => (isReached ||= (await levelOf(db)) >= level);
}
