import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Connection } from '@temporalio/client';
import { seedInventory } from '../../src/launcher/postgres/seed.ts';
import { createDatabases, startPostgres } from '../../src/launcher/postgres/server.ts';
import type { Child } from '../../src/launcher/process/child.ts';
import { freePort } from '../../src/platform/http/free-port.ts';
import { migrate } from '../../src/platform/postgres/migrate.ts';
import { metricsUrlIn } from '../actions.ts';
import type { Services } from '../services.ts';
import { startDevServer } from './dev-server.ts';
import { plainEnvironment, ROOT, startProcess, temporalCli, TOKEN } from './system.ts';
import type { SystemContext, System } from './system.ts';

/** As the launcher runs them. */
const SERVICE_NODE = ['--max-semi-space-size=2', '--optimize-for-size'];

const POLL_INTERVAL_MS = 50;

interface Base {
  readonly pids: readonly number[];
  readonly databases: {
    readonly payment: string;
    readonly inventory: string;
    readonly dbos: string;
  };
  /** Where the services are, for the peer's command line. */
  readonly services: Services;
}

/** For `npm run bench -- --limit`. */
export interface PeerLimit {
  /** The variables of a payment service with a provider. */
  readonly paymentEnv: Readonly<Record<string, string>>;
  /** What the peer is told to keep to, if anything. */
  readonly ordersPerSecond: number | undefined;
}

/** Temporal as in its samples: see `peers/samples.js`. */
export async function startSamples(context: SystemContext): Promise<System> {
  const base = await startBase(context);
  const port = await freePort();
  const uiPort = await freePort();
  const dbFilename = join(context.folder, 'temporal.db');
  const { path } = await temporalCli(context.say);
  const server = await startProcess(context, {
    name: 'temporal',
    command: path,
    args: [
      ...['server', 'start-dev', '--port', String(port), '--ui-port', String(uiPort)],
      // The other systems persist their data too. Nothing else is set.
      ...['--db-filename', dbFilename, '--log-level', 'warn'],
    ],
    env: plainEnvironment(context.folder),
  });
  const temporalAddress = `127.0.0.1:${port}`;
  await untilServing(server, temporalAddress, context);
  const settings = { ...base.services, temporalAddress };
  const worker = await startPeer(context, 'samples-worker', settings);
  const system = await startEntry(context, 'samples', settings, base, [server.pid, worker.pid]);
  return { ...system, temporalMetricsUrl: metricsUrlIn(await server.output()) };
}

/** A bare workflow on the server of `npm start`: see `peers/bare.js`. */
export async function startBare(
  context: SystemContext,
  mode: 'regular' | 'local',
): Promise<System> {
  const base = await startBase(context);
  const server = await startDevServer(context);
  const settings = { ...base.services, temporalAddress: server.address, mode };
  const system = await startEntry(context, 'bare', settings, base, [server.child.pid]);
  return { ...system, temporalMetricsUrl: metricsUrlIn(await server.child.output()) };
}

/** DBOS: see `peers/dbos.js`. Its store is Postgres, the same server as the services'. */
export async function startDbos(context: SystemContext, limit?: PeerLimit): Promise<System> {
  const base = await startBase(context, limit?.paymentEnv);
  const settings = { ...base.services, ...settingsOf(limit), databaseUrl: base.databases.dbos };
  return startEntry(context, 'dbos', settings, base, []);
}

/** Restate: see `peers/restate.js`. Its store is its own log, written through to the disk as it does by default. */
export async function startRestate(context: SystemContext, limit?: PeerLimit): Promise<System> {
  const base = await startBase(context, limit?.paymentEnv);
  const [ingress, admin, node, endpointPort] = await Promise.all(
    [1, 2, 3, 4].map(() => freePort()),
  );
  const adminUrl = `http://127.0.0.1:${admin ?? ''}`;
  const server = await startProcess(context, {
    name: 'restate-server',
    command: join(ROOT, `bench/node_modules/${restatePackage()}/bin/restate-server`),
    args: ['--no-logo', '--listen-mode', 'tcp', '--node-name', 'bench'],
    env: {
      ...plainEnvironment(context.folder),
      RESTATE_BASE_DIR: join(context.folder, 'restate'),
      RESTATE_BIND_IP: '127.0.0.1',
      RESTATE_BIND_PORT: String(node),
      RESTATE_INGRESS__BIND_PORT: String(ingress),
      RESTATE_ADMIN__BIND_PORT: String(admin),
      RESTATE_DISABLE_TELEMETRY: 'true',
      RESTATE_LOG_FILTER: 'warn',
    },
    readyUrl: `${adminUrl}/health`,
  });
  const ingressUrl = `http://127.0.0.1:${ingress ?? ''}`;
  const settings = { ...base.services, ...settingsOf(limit), adminUrl, ingressUrl, endpointPort };
  return startEntry(context, 'restate', settings, base, [server.pid]);
}

const settingsOf = (limit: PeerLimit | undefined): object => ({
  paymentToken: limit?.paymentEnv['PAYMENT_TOKEN'],
  ordersPerSecond: limit?.ordersPerSecond,
});

async function untilServing(
  server: Child,
  address: string,
  { signal }: SystemContext,
): Promise<void> {
  const connection = Connection.lazy({ address });
  try {
    for (;;) {
      signal.throwIfAborted();
      if (!server.running()) throw new Error(`Temporal ended:\n${await server.output()}`);
      const namespace = 'default';
      const isThere = await connection.workflowService.describeNamespace({ namespace }).then(
        () => true,
        () => false,
      );
      if (isThere) return;
      await sleep(POLL_INTERVAL_MS);
    }
  } finally {
    await connection.close();
  }
}

const restatePackage = (): string =>
  `@restatedev/restate-server-${process.platform}-${process.arch}`;

/** Starts what every peer needs: Postgres and our two services. */
async function startBase(
  context: SystemContext,
  paymentEnv: PeerLimit['paymentEnv'] = {},
): Promise<Base> {
  const { folder, say } = context;
  const postgres = await startPostgres({
    dataDir: folder,
    port: await freePort(),
    logFile: join(folder, 'postgres.log'),
    say,
  });
  context.onStop(postgres.stop);
  await createDatabases(postgres, ['payment', 'inventory', 'dbos']);
  const databases = {
    payment: postgres.url('payment'),
    inventory: postgres.url('inventory'),
    dbos: postgres.url('dbos'),
  };
  await Promise.all([
    migrate('payment', databases.payment),
    migrate('inventory', databases.inventory),
  ]);
  await seedInventory(databases.inventory);
  const ports = { payment: await freePort(), inventory: await freePort() };
  const service = async (name: 'payment' | 'inventory'): Promise<number> => {
    const child = await startProcess(context, {
      name,
      args: [...SERVICE_NODE, `dist/services/${name}/server.js`],
      env: {
        ...plainEnvironment(folder),
        [`${name.toUpperCase()}_DATABASE_URL`]: databases[name],
        [`${name.toUpperCase()}_PORT`]: String(ports[name]),
        FAULTS: 'on',
        ...(name === 'payment' && paymentEnv),
      },
      readyUrl: `http://127.0.0.1:${ports[name]}/readyz`,
    });
    return child.pid;
  };
  const pids = await Promise.all([service('payment'), service('inventory')]);
  return {
    pids: [postgres.child.pid, ...pids],
    databases,
    services: {
      paymentUrl: `http://127.0.0.1:${ports.payment}`,
      inventoryUrl: `http://127.0.0.1:${ports.inventory}`,
    },
  };
}

async function startEntry(
  context: SystemContext,
  peer: string,
  settings: object,
  base: Base,
  pids: readonly number[],
): Promise<System> {
  const port = await freePort();
  const url = `http://127.0.0.1:${port}`;
  const entry = await startPeer(
    context,
    peer,
    { ...settings, port, token: TOKEN },
    `${url}/readyz`,
  );
  return {
    url,
    token: TOKEN,
    pids: [...base.pids, ...pids, entry.pid],
    services: base.services,
    paymentUrl: base.databases.payment,
    inventoryUrl: base.databases.inventory,
  };
}

function startPeer(context: SystemContext, peer: string, settings: object, readyUrl?: string) {
  return startProcess(context, {
    name: peer,
    args: [`bench/peers/${peer}.js`, JSON.stringify(settings)],
    env: { ...plainEnvironment(context.folder), RESTATE_LOGGING: 'ERROR' },
    ...(readyUrl !== undefined && { readyUrl }),
  });
}
