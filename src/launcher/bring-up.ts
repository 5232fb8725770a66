import { freePort } from '../platform/http/free-port.ts';
import { withUrlFiles } from '../platform/postgres/url-files.ts';
import { bringUpDatabases } from './bring-up-databases.ts';
import { bringUpTemporal } from './bring-up-temporal.ts';
import { startBugNotices } from './bug-notices.ts';
import type { LaunchPlan } from './bundled-services.ts';
import { logFile, writeTemporalProfile } from './data-folder.ts';
import { joiningEnvironment, childEnvironment } from './environment.ts';
import type { StackSettings } from './environment.ts';
import type { Addresses } from './greeting.ts';
import type { LaunchOptions, AppProcess } from './launch-options.ts';
import { startPaymentNotices } from './payment-notices.ts';
import { READY_TIMEOUT_MS, waitForUrl } from './process/readiness.ts';
import { startAppProcess } from './process/server-process.ts';
import { markIfReal, withoutRefusingDemo } from './real-payments.ts';
import type { ProcessName } from './stack-file.ts';
import type { OpenStack } from './stack.ts';

/**
 * The grace period is longer than a process's own shutdown timeout, so that it can log what delayed it. That timeout is
 * 15 s, and for the worker it also covers the running attempt.
 */
const STOP_GRACE_MS = 30_000;

/** Starts the embedded servers, then the app's processes. Resolves when all are ready. */
export async function bringUp(
  stack: OpenStack,
  settings: LaunchPlan,
  options: LaunchOptions,
): Promise<Addresses> {
  const { config, dataDir, host } = settings;
  const temporalConfigFile = await writeTemporalProfile(dataDir);
  const [databases, temporal] = await allOrFirstError([
    bringUpDatabases(stack, settings, options),
    bringUpTemporal(stack, settings, options),
  ]);
  const services = await withoutRefusingDemo(settings, databases.paymentDatabaseUrl, options.say);
  const joining = joiningEnvironment(settings, { ...databases, ...temporal, temporalConfigFile });
  await stack.record({ env: joining });
  const api = `http://${host}:${config.port}`;
  const workerPort = config.workerPort === 0 ? await freePort() : config.workerPort;
  const urls = {
    app: api,
    api,
    payment: `http://${host}:${config.paymentPort}`,
    inventory: `http://${host}:${config.inventoryPort}`,
    worker: config.splitRoles ? `http://${host}:${workerPort}` : undefined,
  };
  // WORKER_PORT stays out of stack.json, because a worker that joins later needs another port.
  const environment = {
    ...childEnvironment(settings.env, joining),
    WORKER_PORT: String(workerPort),
  };
  const start = (name: AppProcess): Promise<void> =>
    bringUpProcess(stack, name, urls[name], environment, settings, options);
  const before = config.splitRoles ? [start('worker')] : [];
  await allOrFirstError([...services.map(start), ...before]);
  await markIfReal(settings);
  // The API starts last, so a ready API means that the whole stack is ready.
  await start(config.splitRoles ? 'api' : 'app');
  return {
    ...urls,
    // Show the services that orders call, which may be the user's own.
    payment: settings.env['PAYMENT_URL'] === undefined ? urls.payment : config.paymentUrl,
    inventory: settings.env['INVENTORY_URL'] === undefined ? urls.inventory : config.inventoryUrl,
    temporal: temporal.temporalAddress,
    temporalUi: joining['TEMPORAL_UI_URL'],
    postgres: withoutPassword(databases.databaseUrl),
    postgresFolder: databases.folder,
  };
}

async function bringUpProcess(
  stack: OpenStack,
  name: AppProcess,
  url: string | undefined,
  env: Readonly<Record<string, string>>,
  { config, dataDir }: StackSettings,
  { programOf, say, signal }: LaunchOptions,
): Promise<void> {
  // The watch begins before the start, because an open order may fail at once.
  if (entriesOf(name).includes('worker'))
    await startBugNotices(await logFile(dataDir, name), say, signal);
  const supervised = await stack.start(
    {
      name,
      entries: entriesOf(name),
      stopSignal: 'SIGTERM',
      stopGraceMs: STOP_GRACE_MS + (entriesOf(name).includes('worker') ? config.stepTimeoutMs : 0),
      start: async (onChild, stopping) => {
        const log = await logFile(dataDir, name);
        const command = {
          program: programOf(name),
          dataDir,
          env: withUrlFiles(env),
          logFile: log,
          url,
        };
        await startAppProcess(command, onChild, stopping);
      },
    },
    url,
  );
  const child = supervised.child();
  if (url !== undefined && child !== undefined) {
    await waitForUrl(child, `${url}/readyz`, READY_TIMEOUT_MS, signal);
    if (name === 'payment') await startPaymentNotices(child.logFile, say, signal);
  }
}

/** The entries of a process in `stack.json`. */
function entriesOf(name: AppProcess): readonly ProcessName[] {
  return name === 'app' ? ['api', 'worker'] : [name];
}

/** Waits like `Promise.all`, but rejects only after all have settled, so that the shutdown sees every started process. */
async function allOrFirstError<T extends readonly Promise<unknown>[]>(
  promises: readonly [...T],
): Promise<{ -readonly [K in keyof T]: Awaited<T[K]> }> {
  await Promise.allSettled(promises);
  return Promise.all(promises);
}

function withoutPassword(url: string): string {
  const parsed = new URL(url);
  parsed.password = '';
  parsed.searchParams.delete('password');
  return parsed.href;
}
