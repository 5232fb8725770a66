import { dirname, join } from 'node:path';
import { logFile, temporalDatabase } from './data-folder.ts';
import type { ServerAddresses, StackSettings } from './environment.ts';
import type { LaunchOptions } from './launch-options.ts';
import type { Child } from './process/child.ts';
import { READY_TIMEOUT_MS, waitForUrl } from './process/readiness.ts';
import { SERVER_STOP_GRACE_MS } from './process/supervisor.ts';
import type { OpenStack } from './stack.ts';
import { cacheFolder, findTemporalCli } from './temporal/cli.ts';
import { oldestServerFor } from './temporal/database-version.ts';
import { makePrivate } from './temporal/private-database.ts';
import { startTemporal } from './temporal/server.ts';

/** Starts the embedded Temporal server and its Web UI, unless `TEMPORAL_ADDRESS` names another server. */
export async function bringUpTemporal(
  stack: OpenStack,
  { config, dataDir, env }: StackSettings,
  { say, signal, temporalConfig = [] }: LaunchOptions,
): Promise<Pick<ServerAddresses, 'temporalAddress' | 'temporalUiUrl'>> {
  if (config.temporalAddress !== undefined) {
    // The folder may have a database from a start with the embedded server.
    await makePrivate(temporalDatabase(dataDir));
    return { temporalAddress: config.temporalAddress, temporalUiUrl: config.temporalUiUrl };
  }
  const cli = await findTemporalCli({
    cliPath: config.temporalCliPath,
    oldestServer: await oldestServerFor(
      temporalDatabase(dataDir),
      await logFile(dataDir, 'temporal'),
    ),
    env,
    cacheDir: await cacheFolder(env['XDG_CACHE_HOME'], join(dataDir, 'cache')),
    say,
    signal,
  });
  say(`Temporal CLI ${cli.version} (server ${cli.serverVersion}) from ${cli.source}: ${cli.path}`);
  const address = `127.0.0.1:${config.temporalPort}`;
  const uiUrl = `http://127.0.0.1:${config.temporalUiPort}`;
  await stack.start(
    {
      name: 'temporal',
      entries: ['temporal'],
      stopSignal: 'SIGTERM',
      stopGraceMs: SERVER_STOP_GRACE_MS,
      start: async (onChild, stopping) => {
        let child: Child | undefined;
        await startTemporal({
          cliPath: cli.path,
          port: config.temporalPort,
          uiPort: config.temporalUiPort,
          namespace: config.temporalNamespace,
          dbFilename: temporalDatabase(dataDir),
          logFile: await logFile(dataDir, 'temporal'),
          env: { PATH: env['PATH'] ?? '', HOME: env['HOME'] ?? dirname(cli.path) },
          dynamicConfig: temporalConfig,
          signal: stopping,
          onChild: (started) => {
            child = started;
            return onChild(started);
          },
        });
        if (child !== undefined) await waitForUrl(child, uiUrl, READY_TIMEOUT_MS, stopping);
      },
    },
    uiUrl,
  );
  return { temporalAddress: address, temporalUiUrl: uiUrl };
}
