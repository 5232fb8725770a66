/**
 * A migration raises `settings.workflow_version` to 5. A worker that does not understand what is stored from then on
 * could pay a refund that an operator has resolved, so none may be running.
 */
import type { Queryable } from '../../util/queryable.ts';
import { VERSION } from '../process/version.ts';

const REQUIRED_LEVEL = 5;

/** The migration that creates the table `settings`. */
const SETTINGS_VERSION = 7;

/** Such a process has a lower level in its name, or none. An idle API may keep only its connection "outcomes". */
const OLDER_NAME = '^order-saga (?:api|worker|outcomes)(?: level [0-4])?$';

/** The `application_name` of an API's or a worker's connections. It must not match `OLDER_NAME`. */
export const connectionName = (process: 'api' | 'worker'): string =>
  `order-saga ${process} ${VERSION} level ${LEVEL}`;

/** A process of a lower level shows a withdrawn refund as owed, and drops what a hold says besides its resolve. */
const LEVEL = 6;

/** @returns the connections of APIs and workers below this build's level, in words. Undefined if there is none. */
export async function connectedOlderProcesses(db: Queryable): Promise<string | undefined> {
  const levelOf = (name: string): number => Number(/ level (\d+)$/.exec(name)?.[1] ?? 0);
  const older = (await connectionsLike(db, '^order-saga (?:api|worker)(?: |$)')).filter(
    ({ name }) => levelOf(name) < LEVEL,
  );
  return older.length > 0 ? older.map(inWords).join(', ') : undefined;
}

interface Connections {
  readonly name: string;
  /** Null for a Unix socket, and if this login may not see it. */
  readonly address: string | null;
  readonly count: number;
}

/**
 * @param schemaVersion that of the orders database.
 * @throws Error that names the connections, if the level is still to be raised and an older process has any.
 */
export async function requireNoOlderProcess(db: Queryable, schemaVersion: number): Promise<void> {
  if (schemaVersion === 0) return;
  const rows = await connectionsLike(db, OLDER_NAME);
  if (rows.length === 0) return;
  // It is read last, because this login may lack the right, which `migrate` explains or repairs afterwards.
  if (schemaVersion >= SETTINGS_VERSION && (await hasRequiredLevel(db))) return;
  throw new Error(
    `Nothing was migrated, because an API or worker that is too old for the new schema is connected: ${rows.map(inWords).join(', ')}. ` +
      'Stop each of them, and try again. If none is left, a pooler may have kept its name: restart the pooler.',
  );
}

async function connectionsLike(db: Queryable, pattern: string): Promise<readonly Connections[]> {
  const { rows } = await db.query<Connections>(
    `select application_name as name, host(client_addr) as address, count(*)::integer as count
     from pg_stat_activity where datname = current_database() and application_name ~ $1
     group by name, address order by name, address`,
    [pattern],
  );
  return rows;
}

async function hasRequiredLevel(db: Queryable): Promise<boolean> {
  const sql = 'select from settings where workflow_version >= $1';
  return (await db.query(sql, [REQUIRED_LEVEL])).rowCount === 1;
}

function inWords({ name, address, count }: Connections): string {
  const from = address === null ? '' : ` from ${address}`;
  return `"${name}" (${count} ${count === 1 ? 'connection' : 'connections'}${from})`;
}
