/** Finds the APIs and workers of older builds, by the names of their connections to the orders database. */
import type { Queryable } from '../../util/queryable.ts';
import { VERSION } from '../process/version.ts';

/**
 * A process of a lower level shows a withdrawn refund as owed, and can send a refund that an operator is paying. The
 * last release also reads the level in these names, and refuses withdrawals beside a lower one.
 */
const LEVEL = 6;

/** An idle API without a version in its name may keep only its connection "outcomes". */
const PROCESS_NAME = '^order-saga (?:api|worker|outcomes)(?: |$)';

/** The `application_name` of an API's or a worker's connections. */
export const connectionName = (process: 'api' | 'worker'): string =>
  `order-saga ${process} ${VERSION} level ${LEVEL}`;

interface Connections {
  readonly name: string;
  /** Null for a Unix socket, and if this login may not see it. */
  readonly address: string | null;
  readonly count: number;
}

/** @throws Error that names the connections, if an API or a worker below this build's level has any. */
export async function requireNoUnsafeProcess(db: Queryable): Promise<void> {
  const { rows } = await db.query<Connections>(
    `select application_name as name, host(client_addr) as address, count(*)::integer as count
     from pg_stat_activity where datname = current_database() and application_name ~ $1
     group by name, address order by name, address`,
    [PROCESS_NAME],
  );
  const older = rows.filter(({ name }) => levelOf(name) < LEVEL);
  if (older.length === 0) return;
  throw new Error(
    `Nothing was migrated, because an API or worker that is too old to run beside this release is connected: ${older.map(inWords).join(', ')}. ` +
      'Stop the APIs, let the workers finish their orders, stop the workers, and try again. ' +
      'If none is left, a pooler may have kept its name: restart the pooler.',
  );
}

const levelOf = (name: string): number => Number(/ level (\d+)$/.exec(name)?.[1] ?? 0);

function inWords({ name, address, count }: Connections): string {
  const from = address === null ? '' : ` from ${address}`;
  return `"${name}" (${count} ${count === 1 ? 'connection' : 'connections'}${from})`;
}
