/** Whether a process can use its database: once for `/startupz`, and each time for `/readyz`. */
import type { FastifyBaseLogger } from 'fastify';
import type pg from 'pg';
import { within } from '../../util/within.ts';
import { FIRST_TABLES, schemaVersions } from './migrate.ts';
import type { DatabaseName } from './migrate.ts';
import { isNotMigrated, isReadOnly } from './pool.ts';

/** An orchestrator's probe times out after a few seconds. */
const TIMEOUT_MS = 2_000;

const NO_RESPONSE = `no response within ${TIMEOUT_MS} ms`;

/** The causes of a failure, by SQLSTATE. A driver's own message may name hosts and users, and probes need no token. */
const CAUSES: Readonly<Record<string, string>> = {
  '28000': 'rejects the login',
  '28P01': 'rejects the login',
  '3D000': 'has no database of that name',
  '42501': 'denies this role access',
};

/** Its message is safe to show. */
export class UnusableDatabase extends Error {}

/**
 * Checks that a database takes writes and has every migration of this release. A newer schema passes, because old
 * processes run on during a rollout.
 *
 * @throws UnusableDatabase
 */
export async function checkDatabase(pool: pg.Pool, database: DatabaseName): Promise<void> {
  const obstacle = await obstacleOf(pool, database).catch((cause: unknown) => {
    const { code = '' } = Object(cause) as { readonly code?: string };
    const message = isReadOnly(cause) ? 'takes no writes' : (CAUSES[code] ?? 'not reachable');
    throw new UnusableDatabase(message, { cause });
  });
  if (obstacle !== undefined) throw new UnusableDatabase(obstacle);
}

async function obstacleOf(pool: pg.Pool, database: DatabaseName): Promise<string | undefined> {
  // "for update" fails on a read-only database, and the pool then drops the connection.
  await pool
    .query(`select from ${FIRST_TABLES[database]} limit 0 for update`)
    .catch((error: unknown) => {
      if (!isNotMigrated(error)) throw error;
    });
  const { has, newest } = await schemaVersions(database, pool);
  return has < newest ? `schema at version ${has} of ${newest}; run order-saga migrate` : undefined;
}

/** Resolves to why the process has not started yet. After the first undefined, it never fails again. */
export type StartupCheck = () => Promise<string | undefined>;

/** Concurrent calls share one check, because probes have no rate limit. Each new cause is logged once. */
export function createStartupCheck(
  pool: pg.Pool,
  database: DatabaseName,
  logger: FastifyBaseLogger,
): StartupCheck {
  let checking: Promise<string | undefined> | undefined;
  let logged: string | undefined;
  const failed = (error: UnusableDatabase): string => {
    checking = undefined;
    if (error.message !== logged)
      logger.warn({ err: error.cause }, `cannot start yet. Postgres: ${error.message}`);
    logged = error.message;
    return error.message;
  };
  return () => {
    checking ??= checkDatabase(pool, database).then(() => undefined, failed);
    return within(TIMEOUT_MS, checking).catch(() => NO_RESPONSE);
  };
}
