/** `order-saga upgrade` raises a deployment's level, which turns on what older processes cannot handle. */
import type { Queryable } from '../../util/queryable.js';

/** The level from which each feature is on. The first build of 0.1.0 (de654b5) handles level 1, its second build (dd6131c) level 2, 0.2.0 level 3, 0.3.0 level 4, and 0.4.0 and 0.5.0 level 5. */
export const LEVELS = {
  /** Workflow input version 2: pending payments, manual capture, refunds, local steps and added steps. */
  workflowVersion2: 2,
  /** Every worker takes leases and checks waits, so a resolve can become final without a workflow. */
  storedActions: 3,
  /** The newer response texts, with `declineCode` and `skus`. */
  responseVersion2: 3,
  orderDescriptions: 3,
  /** Partial returns, and returns without money. */
  returns: 3,
  limitedTokens: 3,
  webhookCredentials: 3,
  /** Every API and worker refuses to work if the level rises above its own. */
  levelGuard: 4,
  /** A resolve records what it covered, and takes `paidOutside`. */
  resolveTerms: 4,
  /** A refund's retry takes `bulk`. */
  bulkRetries: 4,
  /** `ORDER_CHECKS` and `ORDER_STEPS`. */
  shopSteps: 4,
  /** Started orders go first, and a deadline that passes in the task queue starts over. */
  priorities: 4,
  /** `isLevel5` in the start input of new orders. */
  level5Workflows: 5,
  /** A resolve with `paidOutside` follows a refund that the stuck call has made. */
  paidOutsideFollowsCall: 5,
} as const;

export type Feature = keyof typeof LEVELS;

export const NEWEST_LEVEL = Math.max(...Object.values(LEVELS));

/** Why this release must not work on a database, if that has a higher level. It is safe to show. */
export const refusalAt = (level: number): string | undefined =>
  level > NEWEST_LEVEL
    ? `at upgrade level ${level}, but this release handles only level ${NEWEST_LEVEL}; deploy a newer release`
    : undefined;

/** The workflow input version that new orders start with. */
export const workflowVersionAt = (level: number): number =>
  level >= LEVELS.workflowVersion2 ? 2 : 1;

/** The column has its name from level 2, and every release since 0.1.0 reads it. */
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

export type FeatureCheck = (feature: Feature) => Promise<boolean>;

/** Makes a check for any feature. Features of one level share their reads. */
export function featureCheck(db: Queryable): FeatureCheck {
  const checks: Partial<Record<number, () => Promise<boolean>>> = {};
  return (feature) => (checks[LEVELS[feature]] ??= levelCheck(db, LEVELS[feature]))();
}

/** The `application_name` of an API's or a worker's connections. It carries the newest level that the process handles. */
export const connectionName = (process: 'api' | 'worker'): string =>
  `order-saga ${process} level ${NEWEST_LEVEL}`;

/** In 0.1.0 the names had no level, and an idle API kept only its connection "outcomes". */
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
