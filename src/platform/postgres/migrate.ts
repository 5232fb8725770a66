import type pg from 'pg';
import { applyMigrations, migratorOf } from '../../saga/postgres/index.js';
import type { Migrations } from '../../saga/postgres/index.js';
import { reasonOf } from '../../util/reason-of.js';
import { DatabaseClient } from './client.js';
import { CONNECT_TIMEOUT_MS, probe } from './pool.js';
import { raiseLevel } from './upgrade-level.js';

export const DATABASES = ['orders', 'payment', 'inventory'] as const;
export type DatabaseName = (typeof DATABASES)[number];

/** A table that each schema has had since its first version. */
export const FIRST_TABLES = { orders: 'claims', payment: 'charges', inventory: 'reservations' };

/**
 * Brings one schema to its newest version. Concurrent and interrupted calls are safe.
 *
 * @returns the versions that this call applied.
 */
export async function migrate(
  database: DatabaseName,
  connectionString: string,
): Promise<readonly number[]> {
  const client = new DatabaseClient({
    connectionString,
    application_name: 'order-saga migrate',
    connectionTimeoutMillis: CONNECT_TIMEOUT_MS,
  });
  // The query reports a lost connection. Without a listener, the process would also exit.
  client.on('error', () => undefined);
  await client.connect().catch((cause: unknown) => {
    throw new Error(`The database for ${database} can't be used: ${reasonOf(cause)}`, { cause });
  });
  try {
    const applied = await applyMigrations(
      client,
      () => migrationsOf(database, client),
      // No older process can be using a new database.
      database === 'orders' ? () => raiseLevel(client) : undefined,
    );
    if (database === 'orders') await addOlderOrdersToSearch(client);
    return applied;
  } finally {
    await client.end();
  }
}

/** Each batch commits, so that orders go on meanwhile and an interrupted call resumes. */
async function addOlderOrdersToSearch(client: pg.ClientBase): Promise<void> {
  for (let hasMore = true; hasMore;) {
    await client.query('begin isolation level read committed; set local statement_timeout = 0');
    const { rowCount } = await client.query('select where search_add_backlog()');
    await client.query('commit');
    hasMore = rowCount === 1;
  }
}

/** The files do not change while a process runs, and every readiness probe asks. */
const fileVersions: Partial<Record<DatabaseName, readonly number[]>> = {};

/** Reads a database's schema version, and the newest version that this release has. */
export async function schemaVersions(
  database: DatabaseName,
  client: pg.Pool | pg.ClientBase,
): Promise<{ readonly has: number; readonly newest: number }> {
  const migrations = await migrationsOf(database, client);
  fileVersions[database] ??= (await migratorOf(client, migrations).getMigrations()).map(
    ({ version }) => version,
  );
  const versions = fileVersions[database];
  const has = await migratorOf(client, { ...migrations, versions }).getDatabaseVersion();
  // The migrator takes a table that this role may not read for a missing one. Reading it throws the real cause.
  if (has === 0) await probe(client, `select from ${migrations.table} limit 0`);
  return { has, newest: Math.max(...versions) };
}

/** Several schemas may share a database. The first one has `schema_versions`, and each later one a table of its own. */
async function migrationsOf(
  database: DatabaseName,
  client: pg.Pool | pg.ClientBase,
): Promise<Migrations> {
  const own = `schema_versions_${database}`;
  const { rows } = await client.query<{ is_later: boolean }>(
    `select to_regclass($1) is not null
       or (to_regclass($2) is null and to_regclass('schema_versions') is not null) as is_later`,
    [own, FIRST_TABLES[database]],
  );
  return {
    folder: new URL(`../../../migrations/${database}`, import.meta.url),
    table: rows[0]?.is_later === true ? own : 'schema_versions',
    // Both services define this table alike, and share it in one database. Released files cannot change.
    edit: (script) => script.replace(/(?<=create table )(?=idempotency_keys )/, 'if not exists '),
  };
}
