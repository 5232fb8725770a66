import { readdir } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import type pg from 'pg';
import Postgrator from 'postgrator';
import type { Queryable } from '../../util/queryable.ts';
import { reasonOf } from '../../util/reason-of.ts';
import { borrow } from './borrow.ts';
import { unreadableDates } from './errors.ts';

/** Numbered SQL files, and the table that records which of them have run. */
export interface Migrations {
  readonly folder: URL;
  readonly table: string;
  /** Those of the files, if the caller has read them already. */
  readonly versions?: readonly number[];
  /** Changes a script before it runs. Its checksum stays that of the file. */
  readonly edit?: (script: string) => string;
}

/** An arbitrary advisory lock ID: "saga" on a telephone keypad. */
const MIGRATION_LOCK = 7_242;

/** All requests queue behind a migration that waits for a table, as during a backup. */
const LOCK_TIMEOUT_MS = 10_000;

/** A migration whose machine is lost would keep its locks for hours. */
const IDLE_TIMEOUT_MS = 60_000;

/**
 * No statement timeout, because the index of a large table takes minutes. The lock and the settings end with the
 * transaction, so a pooler can pass the connection on.
 */
const BEGIN = `begin isolation level read committed; set local statement_timeout = 0;
  set local idle_in_transaction_session_timeout = ${IDLE_TIMEOUT_MS};
  select pg_advisory_xact_lock(${MIGRATION_LOCK});
  set local lock_timeout = ${LOCK_TIMEOUT_MS}`;

/**
 * Creates or updates the library's tables, whose names begin with `saga_`. Call it at each start or deploy.
 * Concurrent and interrupted calls are safe. If the pool's `search_path` has no such tables, they go into its first schema.
 *
 * @returns the versions that this call applied.
 * @throws Error if the pool's `DateStyle` is one that `pg` cannot read.
 * @example
 * const pool = new pg.Pool({ connectionString });
 * await migrate(pool);
 */
export function migrate(pool: pg.Pool): Promise<readonly number[]> {
  const folder = new URL('../../../migrations/saga', import.meta.url);
  return borrow(pool, async (client) => {
    const { rows } = await client.query<{ now: unknown }>('select now()');
    if (rows[0]?.now === null) throw unreadableDates();
    return applyMigrations(client, () => Promise.resolve({ folder, table: 'saga_migrations' }));
  });
}

/** Postgrator looks for its table in every schema, and this only on the `search_path`. */
async function hasTable(db: Queryable, table: string): Promise<boolean> {
  // This query avoids `to_regclass`, whose cache may miss a table that was created while this call waited for the lock.
  const { rows } = await db.query(
    'select from pg_tables where tablename = $1 and schemaname = any (current_schemas(false))',
    [table],
  );
  return rows.length > 0;
}

/** Creates the table of versions as Postgrator would, if it did not take another schema's for it. */
async function prepareVersions(client: pg.ClientBase, versions: string): Promise<void> {
  if (await hasTable(client, versions)) return;
  await client.query(`create table ${versions} (version bigint primary key, name text, md5 text, run_at timestamptz);
    insert into ${versions} (version) values (0)`);
}

/**
 * Applies the pending versions in transactions, under a lock. Close the client after an error.
 *
 * @param locate called under the lock.
 */
export async function applyMigrations(
  client: pg.ClientBase,
  locate: () => Promise<Migrations>,
): Promise<readonly number[]> {
  const applied: number[] = [];
  for (;;) {
    await client.query(BEGIN);
    const migrations = await locate();
    await prepareVersions(client, migrations.table);
    const migrator = migratorOf(client, migrations);
    const has = await migrator.getDatabaseVersion();
    const later = (await migrator.getMigrations())
      .map(({ version }) => version)
      .filter((version) => version > has);
    const next = nextVersion(has, later);
    // The migrator also checks the applied files against their stored checksums.
    applied.push(...(await migrator.migrate(String(next))).map(({ version }) => version));
    await client.query('commit');
    if (later.every((version) => version <= next)) return applied;
  }
}

/**
 * The version at which the next transaction ends. An empty database gets the versions from 1 to the first gap at once, so
 * that a failure leaves nothing among another program's tables. A fork's 9000 and 9001 may need a commit between them.
 */
function nextVersion(has: number, later: readonly number[]): number {
  if (later.length === 0) return has;
  let next = Math.min(...later);
  while (has === 0 && later.includes(next + 1)) next += 1;
  return next;
}

/** Reads versions and applies migrations through `db`. */
export function migratorOf(db: pg.Pool | pg.ClientBase, source: Migrations): Postgrator {
  const { folder, table, edit } = source;
  return new Migrator(db, source, {
    // The folder's path may contain characters that a glob pattern reads as wildcards.
    migrationPattern: `${fileURLToPath(folder).replaceAll(/[\\[\]{}()*?!+@]/g, '\\$&')}/*.sql`,
    driver: 'pg',
    schemaTable: table,
    execQuery: (query) => db.query(query),
    execSqlScript: async (script) => {
      await db.query(edit?.(script) ?? script);
    },
  });
}

/** Corrects the cases in which Postgrator misjudges what a database has. */
class Migrator extends Postgrator {
  readonly #db: Queryable;
  readonly #source: Migrations;

  constructor(db: Queryable, source: Migrations, options: Postgrator.Options) {
    super(options);
    this.#db = db;
    this.#source = source;
  }

  /** The version before the first file that has not run. The highest may be a fork's 9000, which would hide a new 25. */
  override async getDatabaseVersion(): Promise<number> {
    if (!(await hasTable(this.#db, this.#source.table))) return 0;
    const { rows } = await this.runQuery(`select version from ${this.#source.table}`);
    const applied = (rows as { version: unknown }[]).map(({ version }) => Number(version));
    const versions =
      this.#source.versions ?? (await this.getMigrations()).map(({ version }) => version);
    const pending = versions.filter((version) => !applied.includes(version));
    return Math.max(0, ...applied.filter((version) => version < Math.min(...pending)));
  }

  /** Postgrator's own error names neither the cause nor the cure. */
  override async migrate(target?: string): Promise<Postgrator.Migration[]> {
    try {
      return await super.migrate(target);
    } catch (cause) {
      const version = /MD5 checksum failed for migration \[(\d+)\]/.exec(reasonOf(cause))?.[1];
      if (version === undefined) throw cause;
      const { folder, table: versions } = this.#source;
      throw new Error(
        `Migration ${version} in ${fileURLToPath(folder)} differs from the one that has run (MD5 checksum failed). ` +
          'Restore the file as it ran, and put the change into a new migration. ' +
          'If your own migration has run under a number that a release now uses, give its file a free number from 9000, and record that, as in: ' +
          `update ${versions} set version = 9000 where version = ${version}`,
        { cause },
      );
    }
  }

  /** A folder that cannot be read would count as empty. */
  override async getMigrations(): Promise<Postgrator.Migration[]> {
    try {
      const migrations = await super.getMigrations();
      if (migrations.length > 0) return migrations;
      await readdir(this.#source.folder); // throws the cause
      throw new Error(`${fileURLToPath(this.#source.folder)} has no SQL file that can be opened`);
    } catch (cause) {
      throw new Error(`The migrations cannot be read: ${reasonOf(cause)}`, { cause });
    }
  }
}

/** Makes a function that runs `migrate` if a table is missing. After a success it does nothing. */
export function migrateIfMissing(pool: pg.Pool, table: string): () => Promise<void> {
  let isThere = false;
  return async () => {
    if (isThere) return;
    const { rowCount } = await pool.query('select where to_regclass($1) is null', [table]);
    if (rowCount === 1) await migrate(pool);
    isThere = true;
  };
}

/** Thrown if one of the library's tables is missing. */
export class NotMigrated extends Error {
  constructor(cause: Error) {
    const advice = 'Call migrate(pool) from @order-saga/core/postgres first.';
    super(`The database is not migrated: ${cause.message}. ${advice}`, { cause });
    this.name = 'NotMigrated';
  }
}

/** Rethrows an error, as `NotMigrated` if it is about a missing table of the library. */
export function explainMissingTable(error: unknown): never {
  const isUndefinedTable = error instanceof Error && 'code' in error && error.code === '42P01';
  throw isUndefinedTable && /\bsaga_/.test(error.message) ? new NotMigrated(error) : error;
}
