import { freePort } from '../platform/http/free-port.js';
import { bringUpDatabases } from './bring-up-databases.js';
import { bringUpTemporal } from './bring-up-temporal.js';
import { logFile, writeTemporalProfile } from './data-folder.js';
import { joiningEnvironment, roleEnvironment } from './environment.js';
import type { StackSettings } from './environment.js';
import type { Addresses } from './greeting.js';
import type { LaunchOptions, ServedRole } from './launch-options.js';
import { READY_TIMEOUT_MS, waitForUrl } from './readiness.js';
import { startRole } from './server-process.js';
import type { RoleName } from './stack-file.js';
import type { OpenStack } from './stack.js';

/**
 * Above the roles' own hard exit, which logs what kept them: 15 s after the signal, for the worker after the running
 * attempt and the margins around it.
 */
const ROLE_STOP_GRACE_MS = 30_000;

/** Starts the servers that nobody else runs for us, then the roles, the API last; returns when all are ready. */
export async function bringUp(
  stack: OpenStack,
  settings: StackSettings,
  options: LaunchOptions,
): Promise<Addresses> {
  const { config, dataDir, host } = settings;
  const temporalConfigFile = await writeTemporalProfile(dataDir);
  const [databases, temporal] = await allOrFirstError([
    bringUpDatabases(stack, settings, options),
    bringUpTemporal(stack, settings, options),
  ]);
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
  // Not among what a further role gets: it would want the port of this one.
  const environment = {
    ...roleEnvironment(settings.env, joining),
    WORKER_PORT: String(workerPort),
  };
  const role = (name: ServedRole): Promise<void> =>
    bringUpRole(stack, name, urls[name], environment, settings, options);
  const before = config.splitRoles ? [role('worker')] : [];
  await allOrFirstError([role('payment'), role('inventory'), ...before]);
  // Last, so that whoever finds the API ready finds everything ready.
  await role(config.splitRoles ? 'api' : 'app');
  return {
    ...urls,
    // What the orders go to: it may be somebody else's.
    payment: settings.env['PAYMENT_URL'] === undefined ? urls.payment : config.paymentUrl,
    inventory: settings.env['INVENTORY_URL'] === undefined ? urls.inventory : config.inventoryUrl,
    temporal: temporal.temporalAddress,
    temporalUi: joining['TEMPORAL_UI_URL'],
    postgres: withoutPassword(databases.databaseUrl),
    postgresFolder: databases.folder,
  };
}

async function bringUpRole(
  stack: OpenStack,
  name: ServedRole,
  url: string | undefined,
  env: Readonly<Record<string, string>>,
  { config, dataDir }: StackSettings,
  { programOf, signal }: LaunchOptions,
): Promise<void> {
  const supervised = await stack.start(
    {
      name,
      roles: rolesOf(name),
      stopSignal: 'SIGTERM',
      stopGraceMs:
        ROLE_STOP_GRACE_MS + (rolesOf(name).includes('worker') ? config.stepTimeoutMs : 0),
      begin: async (onChild, stopping) => {
        const log = await logFile(dataDir, name);
        const role = { program: programOf(name), dataDir, env, logFile: log, url };
        await startRole(role, onChild, stopping);
      },
    },
    url,
  );
  const child = supervised.child();
  if (url !== undefined && child !== undefined) {
    await waitForUrl(child, `${url}/readyz`, READY_TIMEOUT_MS, signal);
  }
}

/** What a program is in `stack.json`. */
function rolesOf(name: ServedRole): readonly RoleName[] {
  return name === 'app' ? ['api', 'worker'] : [name];
}

/** Waits for all before it throws: what is still being started then is known before everything is stopped. */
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
