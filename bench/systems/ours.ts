import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { InvalidArgumentError } from 'commander';
import { openProxy } from '../../test/support/tcp-proxy.ts';
import { PROCESS_SCRIPTS } from '../../src/launcher/entry-points.ts';
import { freeStackPorts } from '../../src/launcher/ports.ts';
import { readStack } from '../../src/launcher/stack-file.ts';
import type { ProcessName } from '../../src/launcher/stack-file.ts';
import { freePort } from '../../src/platform/http/free-port.ts';
import { metricsUrlIn } from '../actions.ts';
import { rowsOf } from '../ledgers.ts';
import { startDevServer } from './dev-server.ts';
import { plainEnvironment, ROOT, startProcess, temporalCli, TOKEN } from './system.ts';
import type { SystemContext, System } from './system.ts';

/** These flags keep the launcher's own memory small. A separate API and worker would inherit them, and run slower. */
const LAUNCHER_NODE = ['--max-semi-space-size=2', '--optimize-for-size'];

/** Order Saga, with the addresses of its orders database and its Temporal server. */
export interface Ours extends System {
  readonly ordersUrl: string;
  readonly temporalAddress: string;
  /** The environment that an additional process needs to join the stack. */
  readonly env: Readonly<Record<string, string>>;
}

/**
 * Starts Order Saga as `npm start` does. It sets only folders, ports and `settings`.
 *
 * @param checkout the folder whose build is run.
 */
export function startOurs(
  context: SystemContext,
  settings: Readonly<Record<string, string>> = {},
  checkout = ROOT,
): Promise<Ours> {
  return launch(context, settings, undefined, checkout);
}

/** Like `startOurs`, but each round trip to Temporal takes `latencyMs` longer. */
export async function startOursAtDistance(
  context: SystemContext,
  latencyMs: number,
  settings: Readonly<Record<string, string>> = {},
  checkout = ROOT,
): Promise<Ours> {
  const { address, child } = await startDevServer(context);
  const proxy = await openProxy(Number(address.split(':').at(-1)), { slowMs: latencyMs / 2 });
  context.onStop(proxy.close);
  proxy.disturb('slow');
  const env = { ...settings, TEMPORAL_ADDRESS: `${proxy.host}:${proxy.port}` };
  const stack = await launch(context, env, { temporal: child.pid }, checkout);
  return { ...stack, temporalMetricsUrl: metricsUrlIn(await child.output()) };
}

/** Adds a process to a running stack, like `order-saga start app` or `order-saga start worker`. */
export async function joinStack(
  context: SystemContext,
  stack: Ours,
  role: 'app' | 'worker',
): Promise<Pick<System, 'url' | 'token'> & { readonly pid: number }> {
  const [port, workerPort] = [await freePort(), await freePort()];
  const url = `http://127.0.0.1:${role === 'app' ? port : workerPort}`;
  const { pid } = await startProcess(context, {
    name: `${role}-${port}`,
    args: [`dist/${PROCESS_SCRIPTS[role]}.js`],
    env: {
      ...plainEnvironment(context.folder),
      ...stack.env,
      PORT: String(port),
      WORKER_PORT: String(workerPort),
    },
    readyUrl: `${url}/readyz`,
  });
  return { url, token: TOKEN, pid };
}

/** For an option or argument that names another checkout. @returns its absolute path. */
export function builtCheckout(folder: string): string {
  const path = resolve(folder);
  if (existsSync(join(path, 'dist/workflow-bundle.js'))) return path;
  throw new InvalidArgumentError(`${path} has no build. Run there: npm ci && npm run build`);
}

/**
 * Starts Order Saga on the deployment's Temporal server. Temporal and our own tables share one
 * Postgres.
 */
export async function startOursOnPostgres(
  context: SystemContext,
  settings: Readonly<Record<string, string>>,
): Promise<System> {
  const { startServers } = await import('../../test/e2e/cluster/servers.ts');
  const { createNamespace } = await import('../../test/e2e/cluster/namespace.ts');
  const servers = await startServers(context.say);
  context.onStop(servers.stop);
  const env = {
    ...settings,
    TEMPORAL_ADDRESS: servers.temporalAddress,
    TEMPORAL_NAMESPACE: await createNamespace(servers.temporalAddress),
    DATABASE_URL: servers.databaseUrl('orders'),
    PAYMENT_DATABASE_URL: servers.databaseUrl('payment'),
    INVENTORY_DATABASE_URL: servers.databaseUrl('inventory'),
  };
  return launch(context, env, { temporal: servers.temporalPid, postgres: servers.postgresPid });
}

async function launch(
  context: SystemContext,
  settings: Readonly<Record<string, string>>,
  servers: { readonly temporal: number; readonly postgres?: number } | undefined,
  checkout = ROOT,
): Promise<Ours> {
  const ports = await freeStackPorts();
  const dataDir = join(context.folder, 'data');
  const url = (port: string): string => `http://127.0.0.1:${ports[port] ?? ''}`;
  const nodeOptions = settings['SPLIT_ROLES'] === 'on' ? [] : LAUNCHER_NODE;
  const launcher = await startProcess(context, {
    name: 'launcher',
    args: [...nodeOptions, join(checkout, 'dist/launcher/start.js')],
    env: {
      ...plainEnvironment(context.folder),
      TEMPORAL_CLI_PATH: (await temporalCli(context.say)).path,
      ...ports,
      DATA_DIR: dataDir,
      ...settings,
    },
    readyUrl: `${url('PORT')}/readyz`,
  });
  const stack = await readStack(dataDir);
  if (stack === undefined) throw new Error(`There is no stack in ${dataDir}.`);
  const pidsOf = (...roles: ProcessName[]): number[] =>
    roles.flatMap((role) => stack.roles[role]?.pid ?? []);
  const parts = {
    temporal: servers === undefined ? pidsOf('temporal') : [servers.temporal],
    postgres: servers?.postgres === undefined ? pidsOf('postgres') : [servers.postgres],
    api: pidsOf('api'),
    worker: stack.roles.worker?.pid === stack.roles.api?.pid ? [] : pidsOf('worker'),
  };
  const ordersUrl = stack.env['DATABASE_URL'] ?? '';
  return {
    url: url('PORT'),
    token: TOKEN,
    pids: [launcher.pid, ...Object.values(parts).flat(), ...pidsOf('payment', 'inventory')],
    parts,
    services: { paymentUrl: url('PAYMENT_PORT'), inventoryUrl: url('INVENTORY_PORT') },
    temporalMetricsUrl:
      servers === undefined
        ? metricsUrlIn(await readFile(join(dataDir, 'logs/temporal.log'), 'utf8'))
        : undefined,
    paymentUrl: stack.env['PAYMENT_DATABASE_URL'] ?? '',
    inventoryUrl: stack.env['INVENTORY_DATABASE_URL'] ?? '',
    ordersUrl,
    afterRefunds: (signal) => untilPaymentsAreRead(ordersUrl, signal),
    temporalAddress: stack.env['TEMPORAL_ADDRESS'] ?? '',
    env: stack.env,
  };
}

const UNREAD = `
  select from orders o
  where status = 'cancelled' and not exists (select from order_payments p where p.order_id = o.order_id) limit 1`;
const UNREAD_POLL_MS = 1_000;

/** A worker reads each refunded payment some seconds later, when the change feed lists it. */
async function untilPaymentsAreRead(ordersUrl: string, signal: AbortSignal): Promise<void> {
  while ((await rowsOf(ordersUrl, UNREAD)).length > 0)
    await sleep(UNREAD_POLL_MS, undefined, { signal });
}
