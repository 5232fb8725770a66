import { randomUUID } from 'node:crypto';
import { rmSync } from 'node:fs';
import { chmod, rm } from 'node:fs/promises';
import { join } from 'node:path';
import pg from 'pg';
import { atExit, temporaryFolder } from './cleanup.ts';
import { outsideFolder } from '../../src/launcher/postgres/place.ts';
import { startPostgres } from '../../src/launcher/postgres/server.ts';
import { freePort } from '../../src/platform/http/free-port.ts';
import { migrate } from '../../src/platform/postgres/migrate.ts';
import type { DatabaseName } from '../../src/platform/postgres/migrate.ts';
import { createPool } from '../../src/platform/postgres/pool.ts';
import type { PoolOptions } from '../../src/platform/postgres/pool.ts';

interface Server {
  readonly url: (database: string) => string;
  readonly stop: () => Promise<void>;
}

/** How long a test's pool waits on a busy machine. */
const TIMEOUT_MS = 60_000;

let starting: Promise<Server> | undefined;
const templates = new Map<DatabaseName, Promise<string>>();

/** A migrated database for one test file, copied from a template. */
export interface TestDatabase {
  readonly url: string;
  /** Gives a statement a minute. On a busy machine, a bulk insert can exceed the product's ten seconds. */
  readonly pool: pg.Pool;
  /** Affects only sessions that begin later. */
  readonly makeReadOnly: (isReadOnly: boolean) => Promise<void>;
  /** Affects only sessions that begin later. */
  readonly setDateStyle: (style: string) => Promise<void>;
  readonly drop: () => Promise<void>;
}

export async function createDatabase(name: DatabaseName): Promise<TestDatabase> {
  const server = await postgresServer();
  const template = await (templates.get(name) ?? makeTemplate(server, name));
  const database = `${name}_${randomUUID().replaceAll('-', '')}`;
  await admin(server, `create database ${database} template ${template}`);
  const url = server.url(database);
  const pool = openPool(`${url}&statement_timeout=${TIMEOUT_MS}&query_timeout=${TIMEOUT_MS}`);
  const makeReadOnly = (isReadOnly: boolean): Promise<void> =>
    admin(server, `alter database ${database} set default_transaction_read_only = ${isReadOnly}`);
  const setDateStyle = (style: string): Promise<void> =>
    admin(server, `alter database ${database} set DateStyle = '${style}'`);
  const drop = async (): Promise<void> => {
    await pool.end();
    await admin(server, `drop database ${database} with (force)`);
  };
  return { url, pool, makeReadOnly, setDateStyle, drop };
}

/**
 * The product's pool, but with a minute to get a connection instead of five seconds, so that tests with many
 * concurrent requests pass on a busy machine.
 */
export function openPool(connectionString: string, options: Partial<PoolOptions> = {}): pg.Pool {
  return createPool({
    connectionString,
    max: 20,
    applicationName: 'order-saga test',
    onIdleError: () => undefined,
    connectTimeoutMs: TIMEOUT_MS,
    ...options,
  });
}

/** The one Postgres of this test run, started at the first call. */
function postgresServer(): Promise<Server> {
  starting ??= startServer();
  return starting;
}

export async function stopPostgres(): Promise<void> {
  await (await starting?.catch(() => undefined))?.stop();
}

function makeTemplate(server: Server, name: DatabaseName): Promise<string> {
  const making = (async () => {
    const template = `template_${name}`;
    await admin(server, `create database ${template}`);
    await migrate(name, server.url(template));
    return template;
  })();
  templates.set(name, making);
  return making;
}

async function admin(server: Server, statement: string): Promise<void> {
  const client = new pg.Client({ connectionString: server.url('postgres') });
  await client.connect();
  try {
    await client.query(statement);
  } finally {
    await client.end();
  }
}

async function startServer(): Promise<Server> {
  const folder = temporaryFolder('test');
  atExit(() => rmSync(outsideFolder(folder), { recursive: true, force: true }));
  // Under root, Postgres runs as another user, who must be able to enter.
  await chmod(folder, 0o755);
  const {
    url,
    stop,
    folder: clusterFolder,
  } = await startPostgres({
    dataDir: folder,
    port: await freePort(),
    logFile: join(folder, 'postgres.log'),
    say: () => undefined,
    settings: [
      // Many test files keep pools open.
      'max_connections=300',
      // No test crashes this server, so it need not wait for the disk.
      'fsync=off',
      'full_page_writes=off',
      // An analysis of nearly empty tables, at a random moment, would make a later bulk insert scan them for each row.
      'autovacuum=off',
      // Postgres would take the machine's zone, and ignore TZ.
      `timezone=${-new Date().getTimezoneOffset() / 60}`,
    ],
  });
  return {
    url,
    stop: async () => {
      await stop();
      await rm(clusterFolder, { recursive: true, force: true });
      await rm(folder, { recursive: true, force: true });
    },
  };
}

/** How many sessions of the pool's database wait for a lock. */
export async function lockWaiters(pool: pg.Pool): Promise<number> {
  const { rows } = await pool.query(
    `select from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'`,
  );
  return rows.length;
}
