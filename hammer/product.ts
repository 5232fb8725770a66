import { execFile, spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { createWriteStream } from 'node:fs';
import { chmod, cp, mkdir, mkdtemp, readFile, realpath, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import type { AddressInfo, Server } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { SERVICE_TOKEN } from '../test/support/downstream.ts';
import { openProxy } from '../test/support/tcp-proxy.ts';
import type { TcpProxy } from '../test/support/tcp-proxy.ts';
import { ask } from '../test/support/send.ts';
import { TENANTS } from './plan.ts';
import type { Tenant } from './plan.ts';
import type { ShopServices } from '../test/support/shop-services.ts';
import type { Stripe } from './stripe.ts';
import { tryUntil, until } from '../test/support/until.ts';

/**
 * The processes of `npm start`, whose API and worker may be one, plus a second API and worker
 * behind their own proxies.
 */
const ROLES = [
  'api',
  'api2',
  'worker',
  'worker2',
  'payment',
  'inventory',
  'postgres',
  'temporal',
] as const;
export type Role = (typeof ROLES)[number];

export type LinkName =
  | 'workers-payment'
  | 'workers-inventory'
  | 'api2-postgres'
  | 'api2-temporal'
  | 'worker2-postgres'
  | 'worker2-temporal';

/**
 * Short timeouts, so that every outcome fits into a minute. The step deadline is longer than a
 * crash and restart, so some orders survive a fault and others fail.
 */
export const SETTINGS = {
  STEP_TIMEOUT_MS: '1000',
  STEP_DEADLINE_MS: '6000',
  ATTENTION_AFTER_SECONDS: '5',
  RECONCILE_INTERVAL_SECONDS: '3',
  PURGE_INTERVAL_SECONDS: '2',
  // Shorter than the run, so that some replays come from Temporal after a purge.
  IDEMPOTENCY_TTL_SECONDS: '45',
  WAIT_SECONDS: '4',
  PAYMENT_ACTION_TIMEOUT_SECONDS: '6',
  LOG_LEVEL: 'warn',
} as const;

/** Startup takes eight seconds on an idle machine, and much longer on a shared one. */
const START_TIMEOUT_MS = 90_000;

/** How long a restart can take. The launcher doubles its delay for a process that dies early. */
const RESTART_TIMEOUT_MS = 45_000;

/**
 * The minimum uptime before a kill. The launcher backs off if a process dies within ten seconds.
 */
const MIN_UPTIME_MS = 11_000;

const OPERATOR_TOKEN = 'hammer-operator';

export interface Product {
  readonly apis: readonly [string, string];
  readonly payment: string;
  readonly inventory: string;
  /** Undefined if the payment service is the demo one. */
  readonly stripe: Stripe | undefined;
  /** Undefined in a run without the shop's own steps. */
  readonly shop: (ShopServices & { readonly disputed: ReadonlySet<string> }) | undefined;
  readonly temporalAddress: string;
  readonly links: Readonly<Record<LinkName, TcpProxy>>;
  readonly tokenOf: (tenant: Tenant | 'operator') => string;
  /** @throws Error if the process is not running. */
  readonly signal: (role: Role, signal: NodeJS.Signals) => Promise<void>;
  /**
   * Waits for the minimum uptime, ends the process with a signal, and waits for its replacement.
   */
  readonly end: (
    role: Role,
    signal: NodeJS.Signals,
    markStart?: () => Promise<void>,
  ) => Promise<void>;
  /** Temporary, and removed by `stop`. */
  readonly folder: string;
  /** Runs `order-saga` against the stack, without the workers' proxies. */
  readonly command: (args: readonly string[]) => Promise<{ exitCode: number; out: string }>;
  /** Copies the logs of all processes. */
  readonly saveLogs: (folder: string) => Promise<void>;
  readonly stop: () => Promise<void>;
}

interface StackFile {
  readonly postgresFolder?: string;
  readonly roles: Readonly<Record<string, { readonly pid: number }>>;
  readonly env: Readonly<Record<string, string>>;
}

/**
 * Starts the product as its users do, in a new temporary folder on free ports, with two APIs and
 * two workers. The second API and worker reach Postgres and Temporal through proxies, and all
 * workers reach the services through proxies. The second API captures manually, so every run has
 * both capture modes.
 *
 * @param root the product's folder: this repository, or a copy with a mutant.
 */
export async function startProduct(
  root: string,
  { stripe, shop }: Pick<Product, 'stripe' | 'shop'>,
  say: (line: string) => void,
  signal: AbortSignal,
): Promise<Product> {
  await promisify(execFile)('npm', ['run', '--silent', 'build'], { cwd: root });
  const folder = await realpath(await mkdtemp(join(tmpdir(), 'order-saga-hammer-')));
  // If root runs the hammer, Postgres runs as another user and needs to traverse this folder.
  await chmod(folder, 0o711);
  const dataDir = join(folder, 'data');
  const names = ['PORT', 'PAYMENT_PORT', 'INVENTORY_PORT', 'POSTGRES_PORT', 'TEMPORAL_PORT'];
  const ports = await freePorts([...names, 'TEMPORAL_UI_PORT', 'API2_PORT']);
  const port = (name: string): number => ports[name] ?? 0;
  const local = (name: string): string => `http://127.0.0.1:${port(name)}`;
  const links = {
    'workers-payment': await openProxy(port('PAYMENT_PORT')),
    'workers-inventory': await openProxy(port('INVENTORY_PORT')),
    'api2-postgres': await openProxy(port('POSTGRES_PORT')),
    'api2-temporal': await openProxy(port('TEMPORAL_PORT')),
    'worker2-postgres': await openProxy(port('POSTGRES_PORT')),
    'worker2-temporal': await openProxy(port('TEMPORAL_PORT')),
  };
  const env: Record<string, string> = {
    ...own(process.env),
    ...SETTINGS,
    ...Object.fromEntries(names.map((name) => [name, String(port(name))])),
    TEMPORAL_UI_PORT: String(port('TEMPORAL_UI_PORT')),
    ...stripe?.env,
    ...shop?.env,
    DATA_DIR: dataDir,
    PAYMENT_TOKEN: SERVICE_TOKEN,
    INVENTORY_TOKEN: SERVICE_TOKEN,
    PAYMENT_CAPABILITIES: 'pending,capture,refunds,changes',
    INVENTORY_CAPABILITIES: 'returns',
    ORDER_DEFAULTS: 'on',
    API_KEYS: TENANTS.map((tenant) => `${tenant}:${tokenOf(tenant)}`).join(','),
    OPERATOR_KEYS: `hammer:${OPERATOR_TOKEN}`,
    PAYMENT_URL: `http://127.0.0.1:${links['workers-payment'].port}`,
    INVENTORY_URL: `http://127.0.0.1:${links['workers-inventory'].port}`,
  };
  /** Keyed by PID, because an API and a worker may be one process. */
  const firstSeen = new Map<number, number>();
  const extras = new Map<Role, Extra>();
  const launcher = spawn(process.execPath, ['dist/launcher/start.js'], { cwd: root, env });
  const launcherLog = createWriteStream(join(folder, 'launcher.log'));
  for (const stream of [launcher.stdout, launcher.stderr]) stream.pipe(launcherLog, { end: false });

  const stackFile = async (): Promise<StackFile> =>
    JSON.parse(await readFile(join(dataDir, 'stack.json'), 'utf8')) as StackFile;
  let postgresFolder: string | undefined;
  const stop = async (): Promise<void> => {
    await Promise.all([...extras.values()].map((extra) => extra.stop()));
    if (launcher.exitCode === null && launcher.signalCode === null) {
      const ended = new Promise((resolve) => launcher.once('exit', resolve));
      launcher.kill('SIGTERM');
      await ended;
    }
    await Promise.all(Object.values(links).map((link) => link.close()));
    await rm(folder, { recursive: true, force: true });
    // If the Postgres user can't access the temporary folder, its cluster is elsewhere.
    if (postgresFolder?.includes('/order-saga/') === true) {
      await rm(dirname(postgresFolder), { recursive: true, force: true });
    }
  };
  try {
    await untilReady(local('PORT'), () => launcher.exitCode === null, signal);
    const stack = await stackFile();
    postgresFolder = stack.postgresFolder;
    const joined = (prefix: 'api2' | 'worker2'): Record<string, string> => ({
      ...own(process.env),
      ...stack.env,
      ...stripe?.env,
      ...(prefix === 'api2' && { PAYMENT_CAPTURE: 'manual' }),
      PORT: String(port('API2_PORT')),
      TEMPORAL_ADDRESS: `127.0.0.1:${links[`${prefix}-temporal`].port}`,
      DATABASE_URL: withPort(stack.env['DATABASE_URL'] ?? '', links[`${prefix}-postgres`].port),
    });
    const logs = join(dataDir, 'logs');
    await mkdir(logs, { recursive: true });
    extras.set(
      'api2',
      runExtra(root, 'dist/api/server.js', joined('api2'), join(logs, 'api2.log')),
    );
    extras.set(
      'worker2',
      runExtra(root, 'dist/worker.js', joined('worker2'), join(logs, 'worker2.log')),
    );
    await untilReady(local('API2_PORT'), () => true, signal);
  } catch (error) {
    say(await readFile(join(folder, 'launcher.log'), 'utf8').catch(() => ''));
    await stop();
    throw error;
  }

  const pidOf = async (role: Role): Promise<number | undefined> => {
    const extra = extras.get(role);
    if (extra !== undefined) return extra.pid();
    return stackFile().then(
      ({ roles }) => roles[role]?.pid,
      () => undefined,
    );
  };
  /** Whether a process has reached the minimum uptime, counted from when it was first seen. */
  const hasMinUptime = (pid: number | undefined): boolean => {
    if (pid === undefined) return false;
    const since = firstSeen.get(pid) ?? Date.now();
    firstSeen.set(pid, since);
    return Date.now() - since >= MIN_UPTIME_MS;
  };
  const signalRole = async (role: Role, name: NodeJS.Signals): Promise<void> => {
    const pid = await pidOf(role);
    if (pid === undefined) throw new Error(`${role} is not running`);
    process.kill(pid, name);
  };
  const isServing = async (role: Role): Promise<boolean> => {
    const urls: Partial<Record<Role, string>> = {
      api: local('PORT'),
      api2: local('API2_PORT'),
      payment: local('PAYMENT_PORT'),
      inventory: local('INVENTORY_PORT'),
    };
    const url = urls[role];
    if (url !== undefined) return (await ask(`${url}/healthz`)) !== undefined;
    return role.startsWith('worker') || (await ask(`${local('PORT')}/readyz`)) !== undefined;
  };
  for (const role of ROLES) hasMinUptime(await pidOf(role));
  return {
    apis: [local('PORT'), local('API2_PORT')],
    payment: local('PAYMENT_PORT'),
    inventory: local('INVENTORY_PORT'),
    stripe,
    shop,
    temporalAddress: `127.0.0.1:${port('TEMPORAL_PORT')}`,
    links,
    tokenOf,
    signal: signalRole,
    end: async (role, name, markStart) => {
      await tryUntil(async () => hasMinUptime(await pidOf(role)), RESTART_TIMEOUT_MS, 200);
      await markStart?.();
      const before = await pidOf(role);
      await signalRole(role, name);
      const isBack = async (): Promise<boolean> => {
        const pid = await pidOf(role);
        return pid !== undefined && pid !== before && (await isServing(role));
      };
      await until(isBack, RESTART_TIMEOUT_MS, `${role} is back`);
      hasMinUptime(await pidOf(role));
    },
    folder,
    command: async (args) => {
      const direct = { PAYMENT_URL: local('PAYMENT_PORT'), INVENTORY_URL: local('INVENTORY_PORT') };
      const child = spawn(process.execPath, ['dist/cli/main.js', ...args], {
        cwd: root,
        env: { ...env, ...(await stackFile()).env, ...direct },
        stdio: ['ignore', 'pipe', 'ignore'],
      });
      const [out] = await Promise.all([text(child.stdout), once(child, 'exit')]);
      return { exitCode: child.exitCode ?? -1, out };
    },
    saveLogs: async (target) => {
      await mkdir(target, { recursive: true });
      await cp(join(dataDir, 'logs'), target, { recursive: true }).catch(() => undefined);
      await cp(join(folder, 'launcher.log'), join(target, 'launcher.log'));
    },
    stop,
  };
}

const tokenOf = (tenant: Tenant | 'operator'): string =>
  tenant === 'operator' ? OPERATOR_TOKEN : `hammer-${tenant}`;

interface Extra {
  readonly pid: () => number | undefined;
  readonly stop: () => Promise<void>;
}

/** Runs an extra process and restarts it when it exits, as an orchestrator would. */
function runExtra(
  root: string,
  script: string,
  env: Readonly<Record<string, string>>,
  logFile: string,
): Extra {
  const log = createWriteStream(logFile, { flags: 'a' });
  const stopping = new AbortController();
  let child: ChildProcess | undefined;
  const keepAlive = async (): Promise<void> => {
    while (!stopping.signal.aborted) {
      const one = spawn(process.execPath, [script], {
        cwd: root,
        env,
        stdio: ['ignore', 'pipe', 'pipe'],
      });
      child = one;
      for (const stream of [one.stdout, one.stderr]) stream.pipe(log, { end: false });
      await new Promise((resolve) => one.once('exit', resolve));
      child = undefined;
      await sleep(1_000, undefined, { signal: stopping.signal }).catch(() => undefined);
    }
  };
  const running = keepAlive();
  return {
    pid: () => child?.pid,
    stop: async () => {
      stopping.abort();
      child?.kill('SIGCONT');
      child?.kill('SIGTERM');
      const limit = setTimeout(() => child?.kill('SIGKILL'), 20_000);
      await running;
      clearTimeout(limit);
    },
  };
}

/** Removes the variables that would connect the product to existing servers. */
function own(env: NodeJS.ProcessEnv): Record<string, string> {
  const ours =
    /^(TEMPORAL_(?!CLI_PATH)|DATABASE_URL|PAYMENT_|INVENTORY_|API_KEYS|OPERATOR_KEYS|FAULTS|STRIPE_|ORDER_SAGA_|OUTBOUND_PROXY)/;
  return Object.fromEntries(
    Object.entries(env).filter(
      (entry): entry is [string, string] => entry[1] !== undefined && !ours.test(entry[0]),
    ),
  );
}

async function untilReady(
  url: string,
  isRunning: () => boolean,
  signal: AbortSignal,
): Promise<void> {
  const isReady = async (): Promise<boolean> => {
    signal.throwIfAborted();
    if (!isRunning()) throw new Error('the stack ended before it was ready');
    return (await ask(`${url}/readyz`)) !== undefined;
  };
  await until(isReady, START_TIMEOUT_MS, `${url} is ready`);
}

function withPort(url: string, port: number): string {
  const parsed = new URL(url);
  parsed.port = String(port);
  return parsed.href;
}

/** Holds all ports at once, so that they are distinct. */
async function freePorts(names: readonly string[]): Promise<Readonly<Record<string, number>>> {
  const servers = await Promise.all(names.map(holdPort));
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))));
  return Object.fromEntries(names.map((name, index) => [name, ports[index] ?? 0]));
}

/**
 * Listens on a port below the ephemeral range, which starts at 32768 on Linux. Otherwise an
 * outgoing connection could take the port of a killed server and block its restart.
 */
function holdPort(): Promise<Server> {
  const server = createServer();
  return new Promise((resolve) => {
    server.once('error', () => resolve(holdPort()));
    server.listen(randomInt(15_000, 32_001), '127.0.0.1', () => resolve(server));
  });
}
