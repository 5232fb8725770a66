import { fileURLToPath } from 'node:url';
import pg from 'pg';
import Postgrator from 'postgrator';
import { reasonOf } from '../../saga/common/index.js';
import { CONNECT_TIMEOUT_MS } from './pool.js';
import { upgradeWorkflowVersion } from './workflow-version.js';

export const DATABASES = ['orders', 'payment', 'inventory'] as const;
export type DatabaseName = (typeof DATABASES)[number];

/** Any number serves, as long as nobody else locks it in these databases: "saga" on a telephone pad. */
const MIGRATION_LOCK = 7_242;

/** 10 s for a lock on a table: behind a migration that waits for a long reader, as a backup is, all orders wait too. */
const LOCK_TIMEOUT_MS = 10_000;

/** 60 s between two statements: a migration whose machine is lost would keep its tables locked for hours. */
const IDLE_TIMEOUT_MS = 60_000;

/** No limit a statement, whatever our role has: the index of a large table takes minutes. */
const BEGIN = `begin; set local statement_timeout = 0;
  set local idle_in_transaction_session_timeout = ${IDLE_TIMEOUT_MS}`;

/**
 * Brings one database to the newest schema; does nothing where it is there already.
 *
 * Safe when several start at once, and when one is killed half-way: a lock of Postgres lets one migrate
 * while the others wait, and each version is a transaction.
 *
 * @returns the versions applied, empty when there was nothing to do.
 */
export async function migrate(
  database: DatabaseName,
  connectionString: string,
): Promise<readonly number[]> {
  const client = new pg.Client({
    connectionString,
    application_name: 'order-saga migrate',
    connectionTimeoutMillis: CONNECT_TIMEOUT_MS,
  });
  // The query that loses its connection says so; without a listener the process would end as well.
  client.on('error', () => undefined);
  await client.connect().catch((cause: unknown) => {
    throw new Error(`The database for ${database} can't be used: ${reasonOf(cause)}`, { cause });
  });
  try {
    await client.query(BEGIN);
    // The session's, not the transaction's: it is held over all versions.
    await client.query('select pg_advisory_lock($1)', [MIGRATION_LOCK]);
    const applied = await migrationsOf(database, client).migrate();
    // No older process can be using a new database.
    if (database === 'orders' && applied[0]?.version === 1) await upgradeWorkflowVersion(client);
    await client.query(`commit; select pg_advisory_unlock(${MIGRATION_LOCK})`);
    return applied.map(({ version }) => version);
  } finally {
    await client.end();
  }
}

/** Which version of the schema a database has, and which this release comes with. Changes nothing. */
export async function schemaVersions(
  database: DatabaseName,
  client: Queryable,
): Promise<{ readonly has: number; readonly newest: number }> {
  const migrations = migrationsOf(database, client);
  return {
    has: await migrations.getDatabaseVersion(),
    newest: await migrations.getMaxVersion(),
  };
}

interface Queryable {
  readonly query: (sql: string) => Promise<pg.QueryResult>;
}

function migrationsOf(database: DatabaseName, client: Queryable): Postgrator {
  const folder = fileURLToPath(new URL(`../../../migrations/${database}`, import.meta.url));
  return new Postgrator({
    // A pattern: what the path of a checkout has of its signs stands for itself.
    migrationPattern: `${folder.replaceAll(/[\\[\]{}()*?!+@]/g, '\\$&')}/*.sql`,
    driver: 'pg',
    schemaTable: 'schema_versions',
    execQuery: (query) => client.query(query),
    // Ends the version before, whose row comes after its script. All in one message, so that the lock is never held
    // outside of a transaction: nothing would end it where our machine is lost, and a pooler might lend it to others.
    execSqlScript: async (script) => {
      await client.query(
        `commit; ${BEGIN}; set local lock_timeout = ${LOCK_TIMEOUT_MS}; ${script}`,
      );
    },
  });
}
