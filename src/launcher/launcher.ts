import { mkdir } from 'node:fs/promises';
import { reasonOf } from '../util/reason-of.ts';
import { bringUp } from './bring-up.ts';
import { servicesToStart } from './bundled-services.ts';
import type { LaunchPlan } from './bundled-services.ts';
import { resolvedFolder } from './data-folder.ts';
import { stackSettings } from './environment.ts';
import { fullDiskUnder, watchDisk } from './full-disk.ts';
import { greeting, alreadyRunning } from './greeting.ts';
import type { LaunchOptions } from './launch-options.ts';
import { runningLauncher, releaseLock, takeLock } from './launcher-lock.ts';
import { withOwnTokens } from './own-tokens.ts';
import { portProblems } from './ports.ts';
import type { WantedPort } from './ports.ts';
import { stopOrphans } from './process/orphans.ts';
import { requireNamedPayments } from './real-payments.ts';
import { readStack, removeStack } from './stack-file.ts';
import { openStack } from './stack.ts';

/**
 * Runs the whole stack until the signal is aborted, and leaves nothing running.
 *
 * Before it creates or starts anything, it checks for a running stack and for ports that are in use.
 *
 * @returns the exit code, which is 0 after a requested stop.
 */
export async function launch(options: LaunchOptions): Promise<number> {
  const { say } = options;
  try {
    const settings = await usableSettings(options);
    if (settings === undefined) return 1;
    if (!(await lockFolder(settings.dataDir))) {
      await sayRunning(settings.dataDir, say);
      return 1;
    }
    try {
      return await run(await withOwnTokens(settings), options);
    } finally {
      await releaseLock(settings.dataDir);
    }
  } catch (error) {
    say(reasonOf(error));
    return 1;
  }
}

/** @returns false if another launcher holds the lock. @throws Error if the folder is not writable. */
async function lockFolder(dataDir: string): Promise<boolean> {
  try {
    await mkdir(dataDir, { recursive: true, mode: 0o711 });
    return await takeLock(dataDir);
  } catch (cause) {
    const reason = reasonOf(cause);
    const fullDisk = await fullDiskUnder(dataDir);
    if (fullDisk !== undefined) throw new Error(`${fullDisk} Free some space there.`, { cause });
    throw new Error(
      `DATA_DIR is ${dataDir}, which is not writable (${reason}). Set it to another folder.`,
      { cause },
    );
  }
}

async function usableSettings(options: LaunchOptions): Promise<LaunchPlan | undefined> {
  const { say } = options;
  const settings = await resolvedFolder(stackSettings(options.env));
  if (await sayRunning(settings.dataDir, say)) return undefined;
  await stopOrphans(settings.dataDir, say);
  await requireNamedPayments(settings);
  const plan = { ...settings, services: await servicesToStart(settings, say) };
  const problems = await portProblems(wantedPorts(plan));
  if (problems.length > 0) throw new Error(['Nothing was started:', ...problems].join('\n  '));
  return plan;
}

async function sayRunning(dataDir: string, say: (line: string) => void): Promise<boolean> {
  const pid = await runningLauncher(dataDir);
  if (pid === undefined) return false;
  for (const line of alreadyRunning(dataDir, pid, await readStack(dataDir))) say(line);
  return true;
}

async function run(settings: LaunchPlan, options: LaunchOptions): Promise<number> {
  const { say, signal } = options;
  const failed = new AbortController();
  // After a failed start, the supervisors must not restart the processes that are being stopped.
  const stopping = AbortSignal.any([signal, failed.signal]);
  const stack = openStack(settings, stopping, say);
  const stopWatching = await watchDisk(settings.dataDir, say);
  let exitCode = 0;
  try {
    say('Starting Postgres, Temporal, the services and the API …');
    const addresses = await bringUp(stack, settings, { ...options, signal: stopping });
    for (const line of greeting(settings, addresses)) say(line);
    options.onReady?.(stack.restart);
    await aborted(signal);
  } catch (error) {
    if (!signal.aborted) {
      say(reasonOf(error));
      const fullDisk = await fullDiskUnder(settings.dataDir);
      if (fullDisk !== undefined) say(fullDisk);
      exitCode = 1;
    }
  }
  stopWatching();
  failed.abort();
  await stack.stop();
  await removeStack(settings.dataDir);
  say('Stopped.');
  return exitCode;
}

function wantedPorts({ config, services }: LaunchPlan): readonly WantedPort[] {
  const local = (variable: string, port: number): WantedPort => ({
    variable,
    host: '127.0.0.1',
    port,
  });
  const databases = [config.databaseUrl, config.paymentDatabaseUrl, config.inventoryDatabaseUrl];
  return [
    { variable: 'PORT', host: config.host, port: config.port },
    ...services.map((name) => ({
      variable: `${name.toUpperCase()}_PORT`,
      host: config.host,
      port: config[`${name}Port`],
    })),
    ...(config.splitRoles && config.workerPort !== 0
      ? [{ variable: 'WORKER_PORT', host: config.host, port: config.workerPort }]
      : []),
    ...(config.temporalAddress === undefined
      ? [
          local('TEMPORAL_PORT', config.temporalPort),
          local('TEMPORAL_UI_PORT', config.temporalUiPort),
        ]
      : []),
    ...(databases.includes(undefined) ? [local('POSTGRES_PORT', config.postgresPort)] : []),
  ];
}

function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener('abort', () => resolve(), { once: true });
  });
}
