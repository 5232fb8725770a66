/** Finds the APIs and workers of older builds, by the names of their connections to the orders database. */
import type { Queryable } from '../../util/queryable.ts';
import { VERSION } from '../process/version.ts';

/** A process of a lower level shows a withdrawn refund as owed, and drops what a hold says besides its resolve. */
const LEVEL = 6;

/**
 * A process without a version in its name does not see holds, so it can send a refund that an operator is paying.
 * Such an API may keep only its connection "outcomes" while it is idle.
 */
const UNVERSIONED_NAME = '^order-saga (?:api|worker|outcomes)(?: level [0-9]+)?$';

/** The `application_name` of an API's or a worker's connections. */
export const connectionName = (process: 'api' | 'worker'): string =>
  `order-saga ${process} ${VERSION} level ${LEVEL}`;

interface Connections {
  readonly name: string;
  /** Null for a Unix socket, and if this login may not see it. */
  readonly address: string | null;
  readonly count: number;
}

/** @returns the connections of APIs and workers below this build's level, in words. Undefined if there is none. */
export async function connectedOlderProcesses(db: Queryable): Promise<string | undefined> {
  const levelOf = (name: string): number => Number(/ level (\d+)$/.exec(name)?.[1] ?? 0);
  const older = (await connectionsLike(db, '^order-saga (?:api|worker)(?: |$)')).filter(
    ({ name }) => levelOf(name) < LEVEL,
  );
  return older.length > 0 ? older.map(inWords).join(', ') : undefined;
}

/** @throws Error that names the connections, if a process that must not run beside this build has any. */
export async function requireNoUnsafeProcess(db: Queryable): Promise<void> {
  const rows = await connectionsLike(db, UNVERSIONED_NAME);
  if (rows.length === 0) return;
  throw new Error(
    `Nothing was migrated, because an API or worker that is too old to run beside this release is connected: ${rows.map(inWords).join(', ')}. ` +
      'Stop the APIs, let the workers finish their orders, stop the workers, and try again. ' +
      'If none is left, a pooler may have kept its name: restart the pooler.',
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

function inWords({ name, address, count }: Connections): string {
  const from = address === null ? '' : ` from ${address}`;
  return `"${name}" (${count} ${count === 1 ? 'connection' : 'connections'}${from})`;
}
