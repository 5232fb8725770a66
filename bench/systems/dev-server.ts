import { join } from 'node:path';
import { startTemporal } from '../../src/launcher/temporal/server.ts';
import type { TemporalServer } from '../../src/launcher/temporal/server.ts';
import { freePort } from '../../src/platform/http/free-port.ts';
import { plainEnvironment, temporalCli } from './system.ts';
import type { SystemContext } from './system.ts';

/** Starts the Temporal server of `npm start`, with this checkout's settings. */
export async function startDevServer(context: SystemContext): Promise<TemporalServer> {
  const server = await startTemporal({
    cliPath: (await temporalCli(context.say)).path,
    port: await freePort(),
    namespace: 'default',
    dbFilename: join(context.folder, 'temporal.db'),
    logFile: join(context.folder, 'temporal.log'),
    env: plainEnvironment(context.folder),
    signal: context.signal,
  });
  context.onStop(server.stop);
  return server;
}
