import type pg from 'pg';
import { applyMigrations, migratorOf } from '../../saga/internal/index.ts';
import type { Migrations } from '../../saga/internal/index.ts';
import { reasonOf } from '../../util/reason-of.ts';
import { DatabaseClient } from './client.ts';
import { requireNoUnsafeProcess } from './older-processes.ts';
import { CONNECT_TIMEOUT_MS } from './pool.ts';
import { giveMissingRights, missingRights } from './table-rights.ts';
import type { MissingRights } from './table-rights.ts';
import { searchPathParameter } from './url.ts';

export const DATABASES = ['orders', 'payment', 'inventory'] as const;
export type DatabaseName = (typeof DATABASES)[number];

/** A table that each schema has had since its first version. */
export const FIRST_TABLES = { orders: 'claims', payment: 'charges', inventory: 'reservations' };

/** A column of each first table, which tells it from a shop's table of the same name. */
const FIRST_COLUMNS = { orders: 'key_digest', payment: 'charge_key', inventory: 'reservation_key' };

/** The SQLSTATEs of a duplicate table or index, type, and function. */
const NAME_IS_TAKEN = ['42P07', '42710', '42723'];

/** The SQLSTATE of a `search_path` without a schema that the role can use. */
const NO_SCHEMA = '3F000';

/** The SQLSTATE of a missing right, such as that to change another role's table or function. */
const NOT_PERMITTED = '42501';

/**
 * Brings one schema to its newest version, and lets the owner of its first table use the others. Concurrent and
 * interrupted calls are safe.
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
    // No process can be using an empty schema, so one that is connected has another schema of this database.
    if (database === 'orders' && (await schemaVersions(database, client)).has > 0)
      await requireNoUnsafeProcess(client);
    const applied = await applyMigrations(client, () => migrationsOf(database, client));
    await giveMissingRights(client, await migrationsOf(database, client), FIRST_TABLES[database]);
    if (database === 'orders') await addOlderOrdersToSearch(client);
    return applied;
  } catch (cause) {
    const advice = adviceFor(database, cause);
    throw advice === undefined ? cause : new Error(`${reasonOf(cause)}. ${advice}`, { cause });
  } finally {
    await client.end();
  }
}

function adviceFor(database: DatabaseName, error: unknown): string | undefined {
  const { code = '' } = Object(error) as { readonly code?: string };
  if (code === NO_SCHEMA)
    return 'Create the schema that the search_path names. If it exists, grant this role usage and create on it.';
  if (code === NOT_PERMITTED)
    return 'Run migrate with the login that has run the earlier migrations, or as an administrator.';
  if (!NAME_IS_TAKEN.includes(code)) return undefined;
  return (
    'Another program may use that name. Give Order Saga a database or a schema of its own: run "create schema order_saga", ' +
    `and add the parameter ${searchPathParameter('order_saga')} to the database URL for ${database}. ` +
    'If that URL already has data of Order Saga, keep it and rename the other object, because no table moves.'
  );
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
  return { has, newest: Math.max(...versions) };
}

/** Finds what `migrate` would repair in a schema that has its newest version. */
export const schemaRights = async (
  database: DatabaseName,
  client: pg.ClientBase,
): Promise<MissingRights | undefined> =>
  missingRights(client, await migrationsOf(database, client), FIRST_TABLES[database]);

/** Several schemas may share a database. The first one has `schema_versions`, and each later one a table of its own. */
async function migrationsOf(
  database: DatabaseName,
  client: pg.Pool | pg.ClientBase,
): Promise<Migrations> {
  const own = `schema_versions_${database}`;
  const { rows } = await client.query<{ table: string; column: string }>(
    `select relname as table, attname as column from pg_class c join pg_attribute on attrelid = c.oid
     where relname = any ($1) and relnamespace in (select oid from pg_namespace where nspname = any (current_schemas(false)))`,
    [[own, 'schema_versions', ...Object.values(FIRST_TABLES)]],
  );
  const hasTable = (name: string): boolean => rows.some(({ table }) => table === name);
  const isPresent = (name: DatabaseName): boolean =>
    rows.some(
      ({ table, column }) => table === FIRST_TABLES[name] && column === FIRST_COLUMNS[name],
    );
  const isLater = hasTable(own) || (!isPresent(database) && hasTable('schema_versions'));
  const hasService = isPresent('payment') || isPresent('inventory');
  return {
    folder: new URL(`../../../migrations/${database}`, import.meta.url),
    table: isLater ? own : 'schema_versions',
    edit: (script) => displaceAutovacuum(hasService ? shareKeysTable(script) : script),
  };
}

/** Both services define this table alike, and share it in one schema. Released files cannot change. */
const shareKeysTable = (script: string): string =>
  script.replace(/(?<=create table )(?=idempotency_keys )/, 'if not exists ');

/** The tables that a script locks in a loop of short tries. */
const LOCK_LOOP = /\bloop\s+begin\s+lock table (\w+(?:, \w+)*)/;

/**
 * Autovacuum yields only to a session that has waited for `deadlock_timeout`, which those tries never do. This lock
 * waits that long, and blocks no read or write.
 */
function displaceAutovacuum(script: string): string {
  const tables = LOCK_LOOP.exec(script)?.[1];
  if (tables === undefined) return script;
  return `lock table ${tables} in share update exclusive mode;\n${script}`;
}
