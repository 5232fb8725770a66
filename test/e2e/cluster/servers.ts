import { readFileSync } from 'node:fs';
import { chmod, readFile, rm, symlink } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseEnv } from 'node:util';
import { temporaryFolder } from '../../support/cleanup.ts';
import { acceptsConnections } from '../../../src/launcher/ports.ts';
import { startPostgres } from '../../../src/launcher/postgres/server.ts';
import { startChild } from '../../../src/launcher/process/child.ts';
import { freePort } from '../../../src/platform/http/free-port.ts';
import { ROOT } from '../../support/build.ts';
import { runStep } from './deploy-step.ts';
import { goProgram } from './go-program.ts';

/** That of docker-compose.yml, so that an update of its image is tested. */
export const SERVER_VERSION = /temporalio\/server:(\S+)/.exec(
  readFileSync(join(ROOT, 'docker-compose.yml'), 'utf8'),
)![1]!;

/** Same as in docker-compose.yml. */
const POSTGRES_SETTINGS = ['max_connections=300'];
const OWNERS = ['orders', 'payment', 'inventory', 'temporal'] as const;
const PORTS = ['FRONTEND', 'INTERNAL_FRONTEND', 'MATCHING', 'HISTORY', 'WORKER'] as const;

/** The server needs a few seconds to release its shards and exit. */
const STOP_GRACE_MS = 30_000;

/** The poll has no timeout. It ends when the server is up, exits or is interrupted. */
const POLL_INTERVAL_MS = 100;

export interface Servers {
  readonly temporalAddress: string;
  readonly temporalPid: number;
  readonly postgresPid: number;
  readonly databaseUrl: (name: Exclude<(typeof OWNERS)[number], 'temporal'>) => string;
  readonly stop: () => Promise<void>;
}

/**
 * Starts what docker-compose.yml starts, without containers: Postgres with the databases of
 * `deploy/postgres`, and a Temporal server built from source, with its schema and the settings of
 * `deploy/temporal`. Only addresses and ports differ.
 */
export async function startServers(say: (line: string) => void): Promise<Servers> {
  const bin = await binaries(say);
  const cleanups: (() => Promise<unknown>)[] = [];
  const stop = async (): Promise<void> => {
    for (const cleanup of cleanups.splice(0).reverse()) await cleanup();
  };
  try {
    const folder = temporaryFolder('cluster');
    cleanups.push(() => rm(folder, { recursive: true, force: true }));
    // If root runs the tests, Postgres runs as another user and needs to traverse this folder.
    await chmod(folder, 0o711);
    await linkPrograms(folder, bin);
    const postgres = await startDatabases(folder, cleanups, say);
    const env = await serverEnvironment(folder, postgres.port);
    say('setting up the schema of Temporal, and again, as every deployment does …');
    await runStep('deploy/temporal/setup-schema.sh', { env });
    await runStep('deploy/temporal/setup-schema.sh', { env });
    const temporalPid = await startTemporalServer(folder, env, cleanups, say);
    return {
      temporalAddress: `127.0.0.1:${env['FRONTEND_GRPC_PORT'] ?? ''}`,
      temporalPid,
      postgresPid: postgres.pid,
      databaseUrl: (name) =>
        `postgres://${name}:${passwordOf(name)}@127.0.0.1:${postgres.port}/${name}`,
      stop,
    };
  } catch (error) {
    await stop();
    throw error;
  }
}

interface Programs {
  readonly 'temporal-server': string;
  readonly 'temporal-sql-tool': string;
}

async function binaries(say: (line: string) => void): Promise<Programs> {
  const version = `v${SERVER_VERSION}`;
  return {
    'temporal-server': await goProgram(
      { package: 'go.temporal.io/server/cmd/server', version },
      say,
    ),
    'temporal-sql-tool': await goProgram(
      { package: 'go.temporal.io/server/cmd/tools/sql', version },
      say,
    ),
  };
}

/** Links the programs under the names that they have in the images. */
async function linkPrograms(folder: string, programs: Programs): Promise<void> {
  for (const [name, path] of Object.entries(programs) as [string, string][]) {
    await symlink(path, join(folder, name));
  }
}

async function startDatabases(
  folder: string,
  cleanups: (() => Promise<unknown>)[],
  say: (line: string) => void,
): Promise<{ readonly port: number; readonly pid: number }> {
  const port = await freePort();
  const postgres = await startPostgres({
    dataDir: folder,
    port,
    logFile: join(folder, 'postgres.log'),
    say,
    settings: POSTGRES_SETTINGS,
  });
  cleanups.push(postgres.stop);
  cleanups.push(() => {
    say('stopping Postgres …');
    return Promise.resolve();
  });
  say('creating databases and their owners, and again with new passwords …');
  let superuserPassword = new URL(postgres.url('postgres')).password;
  for (const prefix of ['old-', '']) {
    const env = {
      PATH: process.env['PATH'],
      PGHOST: '127.0.0.1',
      PGPORT: String(port),
      PGPASSWORD: superuserPassword,
      POSTGRES_PASSWORD: `${prefix}superuser`,
      ...Object.fromEntries(
        OWNERS.map((name) => [`${name.toUpperCase()}_DB_PASSWORD`, prefix + passwordOf(name)]),
      ),
    };
    await runStep('deploy/postgres/create-databases.sh', { env });
    superuserPassword = env.POSTGRES_PASSWORD;
  }
  return { port, pid: postgres.child.pid };
}

/** Returns `server.env` as Compose reads it, with overrides for running outside containers. */
async function serverEnvironment(
  folder: string,
  postgresPort: number,
): Promise<Record<string, string>> {
  const settings = parseEnv(await readFile(join(ROOT, 'deploy/temporal/server.env'), 'utf8'));
  const ports: Record<string, string> = {};
  // Temporal's membership table stores ports as smallint. `freePort` returns none above 32,000.
  for (const service of PORTS) {
    ports[`${service}_GRPC_PORT`] = String(await freePort());
    ports[`${service}_MEMBERSHIP_PORT`] = String(await freePort());
  }
  return {
    ...(settings as Record<string, string>),
    ...ports,
    PATH: [folder, process.env['PATH']].join(delimiter),
    HOME: folder,
    FRONTEND_HTTP_PORT: String(await freePort()),
    POSTGRES_SEEDS: '127.0.0.1',
    DB_PORT: String(postgresPort),
    POSTGRES_PWD: passwordOf('temporal'),
    BIND_ON_IP: '127.0.0.1',
    DYNAMIC_CONFIG_FILE_PATH: join(ROOT, 'deploy/temporal/dynamic-config.yaml'),
  };
}

async function startTemporalServer(
  folder: string,
  env: Record<string, string>,
  cleanups: (() => Promise<unknown>)[],
  say: (line: string) => void,
): Promise<number> {
  const program = join(folder, 'temporal-server');
  const dynamicConfig = env['DYNAMIC_CONFIG_FILE_PATH'] ?? '';
  const report = await runStep(program, { args: ['validate-dynamic-config', dynamicConfig], env });
  // The server only warns about an unknown key.
  if (/error:|warning:/.test(report)) throw new Error(`dynamic-config.yaml:\n${report}`);
  const logFile = join(folder, 'temporal.log');
  const child = await startChild({ command: program, args: ['start'], env, logFile });
  cleanups.push(async () => {
    say('stopping the Temporal server …');
    await child.stop('SIGTERM', STOP_GRACE_MS);
  });
  say('starting the Temporal server …');
  while (!(await acceptsConnections(Number(env['FRONTEND_GRPC_PORT'])))) {
    if (!child.running()) {
      throw new Error(`The Temporal server ended:\n${await child.output()}`);
    }
    await sleep(POLL_INTERVAL_MS);
  }
  return child.pid;
}

const passwordOf = (owner: (typeof OWNERS)[number]): string => `${owner}-local-only`;
