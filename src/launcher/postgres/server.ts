import { randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';
import { startChild } from '../process/child.ts';
import type { Child } from '../process/child.ts';
import { execute } from '../process/exec.ts';
import { startFailure, waitForStart } from '../process/readiness.ts';
import { writeSecret } from '../secret-file.ts';
import { removeStaleLock } from './lock.ts';
import { chownTo, passwordFile, placeCluster } from './place.ts';
import type { Cluster } from './place.ts';

/** How long to wait for the child processes of a killed server to exit. They notice its death within a second. */
const OLD_SERVER_TIMEOUT_MS = 15_000;

/** A fast shutdown writes a checkpoint. A server that is killed instead loses nothing, but needs crash recovery. */
const STOP_GRACE_MS = 20_000;

/** What a new server logs while the child processes of a killed one are still exiting. */
const STILL_EXITING =
  /lock file .* already exists|pre-existing shared memory|Address already in use/;

const SUPERUSER = 'postgres';

export interface PostgresOptions {
  readonly dataDir: string;
  readonly port: number;
  readonly logFile: string;
  readonly say: (line: string) => void;
  /** Aborts the start, and leaves nothing running. */
  readonly signal?: AbortSignal;
  /** This callback gets the cluster's folder before the server starts. */
  readonly onFolder?: (folder: string) => Promise<void>;
  /** This callback gets the process as soon as it exists, before it is ready. */
  readonly onChild?: (child: Child) => Promise<void>;
  /** Further settings, `name=value`. */
  readonly settings?: readonly string[];
}

export interface PostgresServer {
  readonly url: (database: string) => string;
  /** The cluster's folder. It is in `DATA_DIR` unless the Postgres account cannot enter that. */
  readonly folder: string;
  readonly child: Child;
  readonly stop: () => Promise<void>;
}

/**
 * Starts a data folder's PostgreSQL on 127.0.0.1, and waits until it accepts connections. The first start creates the
 * cluster. A kill loses no committed data.
 *
 * @throws Error with the end of the server's log if it exits or does not respond.
 */
export async function startPostgres(options: PostgresOptions): Promise<PostgresServer> {
  const cluster = await placeCluster(options.dataDir, options.say);
  await options.onFolder?.(cluster.folder);
  const password = await passwordOf(options.dataDir, cluster);
  if (!cluster.exists) await createCluster(cluster, password);
  const url = (database: string): string =>
    // sslmode overrides PGSSLMODE, which is meant for other servers.
    `postgres://${SUPERUSER}:${password}@127.0.0.1:${options.port}/${database}?sslmode=disable`;
  const child = await startServer(cluster, options, url('postgres'));
  const stop = async (): Promise<void> => {
    // SIGINT is the fast shutdown, which ends the remaining sessions and exits cleanly.
    await child.stop('SIGINT', STOP_GRACE_MS);
  };
  return { url, folder: cluster.folder, child, stop };
}

/** Creates the missing databases. */
export async function createDatabases(
  server: PostgresServer,
  databases: readonly string[],
): Promise<void> {
  const client = new pg.Client({ connectionString: server.url('postgres') });
  // A lost connection fails the query. Without a listener it would also crash the launcher.
  client.on('error', () => undefined);
  await client.connect();
  try {
    const { rows } = await client.query<{ datname: string }>('select datname from pg_database');
    for (const name of databases) {
      if (rows.some(({ datname }) => datname === name)) continue;
      await client.query(`create database ${client.escapeIdentifier(name)}`);
    }
  } finally {
    await client.end();
  }
}

/** Reads or creates the password file. It is created before the cluster, so a cluster without it is damaged. */
async function passwordOf(dataDir: string, cluster: Cluster): Promise<string> {
  const path = passwordFile(dataDir);
  try {
    const password = (await readFile(path, 'utf8')).trim();
    if (password === '') throw new Error('It is empty.');
    return password;
  } catch (error) {
    if (cluster.exists) {
      throw new Error(`Cannot read the password of the Postgres cluster in ${cluster.data}.`, {
        cause: error,
      });
    }
    const password = randomBytes(24).toString('hex');
    await writeSecret(path, password);
    return password;
  }
}

/**
 * Creates the cluster in a staging folder and renames it, so that an interrupted first start leaves no partial cluster.
 */
async function createCluster(cluster: Cluster, password: string): Promise<void> {
  const staging = await cluster.stage();
  const passwordPath = join(staging.folder, 'password');
  await writeFile(passwordPath, `${password}\n`, { mode: 0o600 });
  await chownTo(cluster.account, passwordPath);
  await execute(
    join(cluster.native, 'bin', 'initdb'),
    [
      ...['--pgdata', staging.data, '--username', SUPERUSER, '--pwfile', passwordPath],
      ...['--auth', 'scram-sha-256', '--encoding', 'UTF8', '--locale', 'C', '--no-instructions'],
    ],
    { cwd: '/', env: { LC_ALL: 'C' }, ...cluster.account },
  );
  await staging.commit();
}

async function startServer(
  cluster: Cluster,
  options: PostgresOptions,
  url: string,
): Promise<Child> {
  const deadline = Date.now() + OLD_SERVER_TIMEOUT_MS;
  for (;;) {
    options.signal?.throwIfAborted();
    const child = await startChild({
      command: join(cluster.native, 'bin', 'postgres'),
      args: serverArguments(cluster, options),
      env: { LC_ALL: 'C' },
      logFile: options.logFile,
      cwd: '/',
      ...cluster.account,
    });
    try {
      await options.onChild?.(child);
      const isOurs = async (): Promise<boolean> => (await dataDirectoryAt(url)) === cluster.data;
      if (await waitForStart(child, isOurs, options.signal)) return child;
      throw new Error(await startFailure('Postgres', child));
    } catch (error) {
      await child.stop('SIGINT', STOP_GRACE_MS);
      if (!STILL_EXITING.test(await child.output())) throw error;
      if (Date.now() > deadline && !(await removeStaleLock(cluster.data))) throw error;
      await sleep(500);
    }
  }
}

/** The data directory of the server at this URL, which tells this server from another one on the same port. */
async function dataDirectoryAt(url: string): Promise<string | undefined> {
  const client = new pg.Client({ connectionString: url, connectionTimeoutMillis: 2_000 });
  // Without a listener, a connection that is lost between queries would crash the launcher.
  client.on('error', () => undefined);
  try {
    await client.connect();
    const { rows } = await client.query<{ data_directory: string }>('show data_directory');
    return rows[0]?.data_directory;
  } catch {
    return undefined;
  } finally {
    await client.end().catch(() => undefined);
  }
}

function serverArguments(cluster: Cluster, options: PostgresOptions): readonly string[] {
  const settings = [
    'listen_addresses=127.0.0.1',
    // A socket file in the temp folder could collide with that of another server.
    'unix_socket_directories=',
    // The pools of the API, the worker and the services use about 80. The rest lets one more of each process join.
    'max_connections=200',
    'fsync=on',
    'synchronous_commit=on',
    'full_page_writes=on',
    ...(options.settings ?? []),
  ];
  return [
    ...['-D', cluster.data, '-p', String(options.port)],
    ...settings.flatMap((setting) => ['-c', setting]),
  ];
}
