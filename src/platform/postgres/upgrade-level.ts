/** `order-saga upgrade` raises a deployment's level, which turns on what older processes cannot handle. */
import type pg from 'pg';

export const LEVELS = {
  /** Orders start with workflow input version 2. Workers of de654b5 can run only version 1. */
  workflowVersion2: 2,
  /** Every worker takes leases and knows the newer response texts. Those of dd6131c do not. */
  storedActions: 3,
} as const;

export const NEWEST_LEVEL = LEVELS.storedActions;

/** The workflow input version that new orders start with. */
export const workflowVersionAt = (level: number): number =>
  level >= LEVELS.workflowVersion2 ? 2 : 1;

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

/** The `application_name` of an API's or a worker's connections. It carries the newest level that the process handles. */
export const connectionName = (process: 'api' | 'worker'): string =>
  `order-saga ${process} level ${NEWEST_LEVEL}`;

/** Before level 3 the names had no level, and an idle API kept only its connection "outcomes". */
const CONNECTION_NAME = '^order-saga (?:api|worker|outcomes)(?: level ([0-9]{1,9}))?$';

export interface Connections {
  readonly name: string;
  /** Null for a Unix socket, and if this login may not see it. */
  readonly address: string | null;
  readonly count: number;
}

/** This database's connections from APIs and workers that cannot handle the newest level. */
export async function olderConnections(db: Queryable): Promise<readonly Connections[]> {
  const { rows } = await db.query<Connections>(
    `select application_name as name, host(client_addr) as address, count(*)::integer as count
     from pg_stat_activity
     where datname = current_database() and application_name ~ $1
       and coalesce(substring(application_name from $1)::integer, 0) < $2
     group by name, address order by name, address`,
    [CONNECTION_NAME, NEWEST_LEVEL],
  );
  return rows;
}
