/** Finds the APIs and workers of older builds, by the names of their connections to the orders database. */
import type { Queryable } from '../../util/queryable.ts';
import { VERSION } from '../process/version.ts';

/** An API of a lower level ignores a pause of the checkout. */
const LEVEL = 7;

/**
 * A process of a lower level shows a withdrawn refund as owed, and can send a refund that an operator is paying. The
 * last release also reads the level in these names, and refuses withdrawals beside a lower one.
 */
const SAFE_LEVEL = 6;

/** An idle API without a version in its name may keep only its connection "outcomes". */
const PROCESS_NAME = '^order-saga (?:api|worker|outcomes)(?: |$)';
const API_NAME = '^order-saga api ';

/** The `application_name` of an API's or a worker's connections. */
export const connectionName = (process: 'api' | 'worker'): string =>
  `order-saga ${process} ${VERSION} level ${LEVEL}`;

interface Connections {
  readonly name: string;
  /** Null for a Unix socket, and if this login may not see it. */
  readonly address: string | null;
  readonly count: number;
}

/** @throws Error that names the connections, if an API or a worker below the safe level has any. */
export async function requireNoUnsafeProcess(db: Queryable): Promise<void> {
  const older = await connectionsBelow(db, SAFE_LEVEL, PROCESS_NAME);
  if (older === undefined) return;
  throw new Error(
    `Nothing was migrated, because an API or worker that is too old to run beside this release is connected: ${older}. ` +
      'Stop the APIs, let the workers finish their orders, stop the workers, and try again. ' +
      'If none is left, a pooler may have kept its name: restart the pooler.',
  );
}

/** @returns their connections in words, or undefined if there is none. */
export const apisThatIgnorePause = (db: Queryable): Promise<string | undefined> =>
  connectionsBelow(db, LEVEL, API_NAME);

async function connectionsBelow(
  db: Queryable,
  level: number,
  namePattern: string,
): Promise<string | undefined> {
  const { rows } = await db.query<Connections>(
    `select application_name as name, host(client_addr) as address, count(*)::integer as count
     from pg_stat_activity where datname = current_database() and application_name ~ $1
     group by name, address order by name, address`,
    [namePattern],
  );
  const older = rows.filter(({ name }) => levelOf(name) < level);
  return older.length > 0 ? older.map(inWords).join(', ') : undefined;
}

const levelOf = (name: string): number => Number(/ level (\d+)$/.exec(name)?.[1] ?? 0);

function inWords({ name, address, count }: Connections): string {
  const from = address === null ? '' : ` from ${address}`;
  return `"${name}" (${count} ${count === 1 ? 'connection' : 'connections'}${from})`;
}
