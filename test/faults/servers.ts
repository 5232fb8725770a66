import { mkdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import pg from 'pg';
import { createDatabases, startPostgres } from '../../src/launcher/postgres/server.ts';
import type { PostgresServer } from '../../src/launcher/postgres/server.ts';
import { startChild } from '../../src/launcher/process/child.ts';
import type { Child } from '../../src/launcher/process/child.ts';
import { startTemporal } from '../../src/launcher/temporal/server.ts';
import type { TemporalServer } from '../../src/launcher/temporal/server.ts';
import { freePort } from '../../src/platform/http/free-port.ts';
import type { DatabaseName } from '../../src/platform/postgres/migrate.ts';
import { temporalCli } from '../support/temporal-cli.ts';
import { until } from '../support/until.ts';

/** A server that a test can stop and restart with the same port and data. */
export interface Server {
  readonly port: number;
  /** The data folder. Also valid while the server is stopped. */
  readonly data: () => string;
  readonly pid: () => number;
  readonly running: () => boolean;
  readonly start: () => Promise<void>;
  /** Sends the signal and waits for the exit. */
  readonly end: (signal: NodeJS.Signals) => Promise<void>;
}

export interface DatabaseServer extends Server {
  readonly url: () => string;
  /** @param env extra environment variables, for this run only. */
  readonly start: (env?: Readonly<Record<string, string>>) => Promise<void>;
}

/**
 * The signal of `pg_ctl stop -m immediate`. There is no checkpoint, so the next start recovers from
 * the WAL.
 */
export const IMMEDIATE: NodeJS.Signals = 'SIGQUIT';
/** What `pg_ctl stop -m fast` sends. */
export const FAST: NodeJS.Signals = 'SIGINT';

/** A server whose disk is full can be slow to stop. */
const STOP_GRACE_MS = 60_000;

/**
 * Starts a separate Postgres server with one empty database, as another team's service would have.
 */
export async function databaseServer(folder: string, name: DatabaseName): Promise<DatabaseServer> {
  const dataDir = join(folder, `postgres-${name}`);
  await mkdir(dataDir, { mode: 0o711 });
  const port = await freePort();
  const begin = (): Promise<PostgresServer> =>
    startPostgres({
      dataDir,
      port,
      logFile: join(folder, `postgres-${name}.log`),
      say: () => undefined,
    });
  let server = await begin();
  await createDatabases(server, [name]);
  const command = await commandOf(server.child.pid);
  let { child } = server;
  return {
    port,
    data: () => join(server.folder, 'data'),
    pid: () => child.pid,
    running: () => child.running(),
    url: () => server.url(name),
    start: async (env) => {
      if (child.running()) return;
      if (env === undefined) {
        server = await begin();
        child = server.child;
      } else {
        child = await startAgain(command, env, join(folder, `postgres-${name}.log`));
        await until(() => acceptsQueries(server.url(name)));
      }
    },
    end: async (signal) => {
      await child.stop(signal, STOP_GRACE_MS);
    },
  };
}

interface Command {
  readonly command: string;
  readonly args: readonly string[];
  readonly uid: number;
  readonly gid: number;
}

/** Reads the command line and owner of a process from /proc. */
async function commandOf(pid: number): Promise<Command> {
  const [words, { uid, gid }] = await Promise.all([
    readFile(`/proc/${pid}/cmdline`, 'utf8'),
    stat(`/proc/${pid}`),
  ]);
  const [command = '', ...args] = words.split('\0').slice(0, -1);
  return { command, args, uid, gid };
}

/** Whether Postgres accepts queries. It opens its port before it does. */
async function acceptsQueries(connectionString: string): Promise<boolean> {
  const client = new pg.Client({ connectionString });
  client.on('error', () => undefined);
  try {
    await client.connect();
    await client.query('select 1');
    return true;
  } catch {
    return false;
  } finally {
    await client.end().catch(() => undefined);
  }
}

function startAgain(
  command: Command,
  env: Readonly<Record<string, string>>,
  logFile: string,
): Promise<Child> {
  return startChild({ ...command, env: { LC_ALL: 'C', ...env }, logFile, cwd: '/' });
}

/** Starts a Temporal dev server that keeps its data on disk, like the local stack's. */
export async function temporalServer(folder: string): Promise<Server> {
  const { path } = await temporalCli();
  const port = await freePort();
  const data = join(folder, 'temporal');
  await mkdir(data);
  const begin = (): Promise<TemporalServer> =>
    startTemporal({
      cliPath: path,
      port,
      namespace: 'default',
      dbFilename: join(data, 'temporal.db'),
      logFile: join(folder, 'temporal.log'),
      env: { HOME: folder },
    });
  let server = await begin();
  return {
    port,
    data: () => data,
    pid: () => server.child.pid,
    running: () => server.child.running(),
    start: async () => {
      if (!server.child.running()) server = await begin();
    },
    end: async (signal) => {
      await server.child.stop(signal, STOP_GRACE_MS);
    },
  };
}
