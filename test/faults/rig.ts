import { chmod, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { Client, Connection } from '@temporalio/client';
import type pg from 'pg';
import { temporaryFolder } from '../support/cleanup.ts';
import type { TcpProxy } from '../support/tcp-proxy.ts';
import { freePort } from '../../src/platform/http/free-port.ts';
import { startAddedServices } from '../support/added-steps.ts';
import { built, ROOT } from '../support/build.ts';
import { openPool } from '../support/postgres.ts';
import { execute } from '../support/process.ts';
import { proxyTo } from '../support/proxy-to.ts';
import { stopStack } from '../support/stack.ts';
import { until } from '../support/until.ts';
import { apiClient, isUp, probe } from '../support/wire.ts';
import type { ApiClient, ServiceProbe } from '../support/wire.ts';
import { endLoads } from './load.ts';
import { createProgram } from './program.ts';
import type { Program } from './program.ts';
import { databaseServer, FAST, temporalServer } from './servers.ts';
import type { DatabaseServer, Server } from './servers.ts';

/** Every connection between two processes, named caller first. */
export const LINKS = [
  'client-api',
  'api-postgres',
  'api-temporal',
  'worker-postgres',
  'worker-temporal',
  'worker-payment',
  'worker-inventory',
  'payment-postgres',
  'inventory-postgres',
] as const;
type LinkName = (typeof LINKS)[number];

const ROLES = ['api', 'worker', 'payment', 'inventory'] as const;
export type RoleName = (typeof ROLES)[number];

type Environment = Readonly<Record<string, string>>;

/**
 * The whole system, with a TCP proxy on every connection between two processes. There is no
 * supervisor: a killed process stays down until the test restarts it.
 */
export interface Rig extends ApiClient {
  readonly links: Readonly<Record<LinkName, TcpProxy>>;
  readonly roles: Readonly<Record<RoleName, Program>>;
  readonly databases: Readonly<Record<'orders' | 'payment' | 'inventory', DatabaseServer>>;
  readonly temporalServer: Server;
  /** This client, the pool and the probes bypass the proxies, so they work during a fault. */
  readonly temporal: Client;
  readonly ordersPool: pg.Pool;
  readonly payment: ServiceProbe;
  readonly inventory: ServiceProbe;
  /** Status of `/readyz`. */
  readonly readiness: () => Promise<number>;
  /** The base URL for clients. It goes through the API's proxy. */
  readonly apiUrl: string;
  /** Creates another process on a free port, without starting it. */
  readonly another: (
    role: RoleName,
    options?: ProcessOptions,
  ) => Promise<Program & { readonly url: string }>;
  /** Runs `order-saga migrate` of a build, by default the current one. */
  readonly migrate: (root?: string) => Promise<void>;
  readonly environment: (role: RoleName) => Environment;
  readonly folder: string;
  /** Ends all faults: restores every link, clears injected faults and restarts what is down. */
  readonly heal: () => Promise<void>;
  readonly stop: () => Promise<void>;
}

interface ProcessOptions {
  readonly env?: Environment;
  /** A wrapper command that execs the process. */
  readonly within?: readonly string[];
  /** The folder of another build. */
  readonly root?: string;
  /** Replaces the default entry point. */
  readonly script?: string;
}

export interface RigOptions {
  /** The folder of the build that creates the schemas and runs the first processes. */
  readonly root?: string;
  readonly env?: Environment;
  /** Servers that the test has started itself. They replace the rig's own. */
  readonly servers?: {
    readonly payment?: DatabaseServer;
    readonly temporal?: Server;
  };
}

/**
 * Short timeouts, except for the step deadline: it must outlast a test's actions on a busy machine.
 */
const SETTINGS: Environment = {
  STEP_TIMEOUT_MS: '1000',
  STEP_DEADLINE_MS: '60000',
  ATTENTION_AFTER_SECONDS: '5',
  RECONCILE_INTERVAL_SECONDS: '1',
  WAIT_SECONDS: '10',
  RATE_LIMIT_PER_MINUTE: '1000000',
  API_KEYS: 'demo:demo-token,other:other-token',
  OPERATOR_KEYS: 'ops:ops-token',
  FAULTS: 'on',
  LOG_LEVEL: 'info',
};

const SCRIPTS: Readonly<Record<RoleName, string>> = {
  api: 'dist/api/server.js',
  worker: 'dist/worker.js',
  payment: 'dist/services/payment/server.js',
  inventory: 'dist/services/inventory/server.js',
};

let shared: Promise<Rig> | undefined;
const rigs = new Set<Rig>();

/** Returns the rig shared by all tests that heal their own faults. */
export function sharedRig(): Promise<Rig> {
  shared ??= startRig();
  return shared;
}

export async function stopRigs(): Promise<void> {
  await Promise.all([...rigs].map((rig) => rig.stop()));
}

export async function startRig(options: RigOptions = {}): Promise<Rig> {
  await stopStack();
  const folder = temporaryFolder('faults');
  // If root runs the tests, Postgres runs as another user and needs to traverse this folder.
  await chmod(folder, 0o711);
  const own = options.servers;
  const [orders, payment, inventory, temporal] = await Promise.all([
    databaseServer(folder, 'orders'),
    own?.payment ?? databaseServer(folder, 'payment'),
    databaseServer(folder, 'inventory'),
    own?.temporal ?? temporalServer(folder),
    built(),
  ]);
  const databases = { orders, payment, inventory };
  const ports: Record<'api' | 'payment' | 'inventory', number> = {
    api: await freePort(),
    payment: await freePort(),
    inventory: await freePort(),
  };
  const targets: Record<LinkName, number> = {
    'client-api': ports.api,
    'api-postgres': orders.port,
    'api-temporal': temporal.port,
    'worker-postgres': orders.port,
    'worker-temporal': temporal.port,
    'worker-payment': ports.payment,
    'worker-inventory': ports.inventory,
    'payment-postgres': payment.port,
    'inventory-postgres': inventory.port,
  };
  const links = Object.fromEntries(
    await Promise.all(LINKS.map(async (name) => [name, await proxyTo(targets[name])] as const)),
  ) as Record<LinkName, TcpProxy>;

  const temporalAt = (link: TcpProxy): Environment => ({
    TEMPORAL_ADDRESS: `127.0.0.1:${link.port}`,
    TEMPORAL_TLS: 'false',
  });
  const environments: Record<RoleName, Environment> = {
    api: {
      PORT: String(ports.api),
      // This API has no link to the payment service, so it cannot learn that it is the demo.
      ORDER_DEFAULTS: 'on',
      DATABASE_URL: through(links['api-postgres'], orders.url()),
      ...temporalAt(links['api-temporal']),
    },
    worker: {
      DATABASE_URL: through(links['worker-postgres'], orders.url()),
      PAYMENT_URL: `http://127.0.0.1:${links['worker-payment'].port}`,
      INVENTORY_URL: `http://127.0.0.1:${links['worker-inventory'].port}`,
      ...(await startAddedServices()),
      ...temporalAt(links['worker-temporal']),
    },
    payment: {
      PAYMENT_PORT: String(ports.payment),
      PAYMENT_DATABASE_URL: through(links['payment-postgres'], payment.url()),
    },
    inventory: {
      INVENTORY_PORT: String(ports.inventory),
      INVENTORY_DATABASE_URL: through(links['inventory-postgres'], inventory.url()),
    },
  };
  const environment = (role: RoleName): Environment => ({
    HOME: folder,
    PATH: process.env['PATH'] ?? '',
    ...SETTINGS,
    ...options.env,
    ...environments[role],
  });
  const program = (
    role: RoleName,
    name: string,
    env: Environment,
    url: string,
    { within = [], root = ROOT, script = SCRIPTS[role] }: ProcessOptions = {},
  ): Program =>
    createProgram({
      command: [...within, process.execPath],
      args: [join(root, script)],
      env,
      logFile: join(folder, `${name}.log`),
      ready:
        role === 'worker'
          ? (output) => output.includes('worker is running')
          : () => isUp(`${url}/healthz`),
    });
  const urlOf = (role: RoleName): string =>
    role === 'worker' ? '' : `http://127.0.0.1:${ports[role]}`;
  const roles = Object.fromEntries(
    ROLES.map((role) => [role, program(role, role, environment(role), urlOf(role), options)]),
  ) as Record<RoleName, Program>;
  const more: Program[] = [];

  const connection = Connection.lazy({ address: `127.0.0.1:${temporal.port}` });
  const ordersPool = openPool(orders.url(), { max: 2 });
  const apiUrl = `http://127.0.0.1:${links['client-api'].port}`;
  const rig: Rig = {
    links,
    roles,
    databases,
    temporalServer: temporal,
    temporal: new Client({ connection, namespace: 'default' }),
    ordersPool,
    payment: probe(urlOf('payment')),
    inventory: probe(urlOf('inventory')),
    apiUrl,
    folder,
    environment,
    ...apiClient(apiUrl),
    readiness: async () => (await fetch(`${urlOf('api')}/readyz`)).status,
    migrate: async (cwd = ROOT) => {
      const env = { ...environment('payment'), ...environment('inventory'), ...environment('api') };
      await execute(process.execPath, ['dist/postgres/run-migrations.js'], {
        cwd,
        env,
      });
    },
    another: async (role, processOptions = {}) => {
      const port = String(await freePort());
      const url = `http://127.0.0.1:${port}`;
      const name = `${role}-${more.length + 2}`;
      const portVariable =
        role === 'payment' || role === 'inventory' ? `${role.toUpperCase()}_PORT` : 'PORT';
      const env = { ...environment(role), [portVariable]: port, ...processOptions.env };
      const one = program(role, name, env, url, processOptions);
      more.push(one);
      return { ...one, url };
    },
    heal: async () => {
      endLoads();
      await Promise.all(Object.values(links).map((link) => link.heal()));
      await Promise.all([orders, payment, inventory, temporal].map((server) => server.start()));
      for (const role of ROLES) {
        if (roles[role].running()) roles[role].resume();
        await roles[role].start();
      }
      for (const service of [rig.payment, rig.inventory]) {
        await service.faults([]);
        await service.release();
      }
    },
    stop: async () => {
      rigs.delete(rig);
      await ordersPool.end();
      await connection.close();
      const programs = [...Object.values(roles), ...more].filter((one) => one.running());
      // Use SIGKILL: a suspended process does not handle SIGTERM, and nothing needs draining.
      await Promise.all(programs.map((one) => one.kill()));
      await Promise.all([
        ...Object.values(databases).map((server) => server.end(FAST)),
        temporal.end('SIGTERM'),
        ...Object.values(links).map((link) => link.close()),
      ]);
      // If the Postgres user can't access our folder, its clusters are elsewhere.
      const folders = [folder, ...Object.values(databases).map((one) => dirname(one.data()))];
      await Promise.all(folders.map((one) => rm(one, { recursive: true, force: true })));
    },
  };
  rigs.add(rig);
  await rig.migrate(options.root);
  await Promise.all([roles.payment.start(), roles.inventory.start(), roles.worker.start()]);
  await roles.api.start();
  await until(async () => (await rig.readiness()) === 200);
  await rig.inventory.json('/stock/DEFAULT', { method: 'PUT', body: '{"onHand":1000000}' });
  await rig.inventory.json('/stock/SOLD-OUT', { method: 'PUT', body: '{"onHand":0}' });
  return rig;
}

/** Rewrites a database URL to go through a proxy. */
function through(link: TcpProxy, url: string): string {
  const behind = new URL(url);
  behind.host = `${link.host}:${link.port}`;
  return behind.href;
}
