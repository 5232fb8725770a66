/**
 * Runs in a new network namespace, with the Temporal CLI's path as its argument. It starts Postgres and Temporal on
 * their usual ports, and creates the databases as Compose does. It stops both when its input ends.
 */
import { chmod, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { startPostgres } from '../../src/launcher/postgres/server.js';
import { startTemporal } from '../../src/launcher/temporal/server.js';
import { runStep } from '../e2e/cluster/deploy-step.js';
import { execute } from '../support/process.js';

const say = (line: string): void => void process.stdout.write(`${line}\n`);

const folder = await mkdtemp(join(tmpdir(), 'order-saga-network-'));
const cleanups = [() => rm(folder, { recursive: true, force: true })];
// The servers have their own process groups, so Ctrl-c must not end this process before they have stopped.
process.on('SIGINT', () => undefined);
try {
  // Postgres runs as another user, who must be able to enter.
  await chmod(folder, 0o711);
  await execute('ip', ['link', 'set', 'lo', 'up']);
  const postgres = await startPostgres({
    dataDir: folder,
    port: 5432,
    logFile: join(folder, 'postgres.log'),
    say,
    settings: ['fsync=off'],
  });
  cleanups.unshift(postgres.stop, () => rm(postgres.folder, { recursive: true, force: true }));
  await runStep('deploy/postgres/create-databases.sh', {
    env: { ...process.env, PGPORT: '5432', PGPASSWORD: new URL(postgres.url('')).password },
  });
  const temporal = await startTemporal({
    cliPath: process.argv[2] ?? '',
    port: 7233,
    namespace: 'default',
    logFile: join(folder, 'temporal.log'),
    env: { HOME: folder },
  });
  cleanups.unshift(temporal.stop);
  say('The servers are ready.');
  await text(process.stdin);
} finally {
  for (const cleanup of cleanups) await cleanup();
}
