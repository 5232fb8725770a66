/**
 * `npm test -- cluster`: runs the deployment's own steps, and tests the README's guarantees
 * against its Temporal server on Postgres. Needs Go and psql. The first run builds the server,
 * which takes minutes.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cleanUpAtExit } from '../../support/cleanup.ts';
import { MOCHA } from '../../support/build.ts';
import { runStep } from './deploy-step.ts';
import { createNamespace } from './namespace.ts';
import { startServers } from './servers.ts';
import type { Servers } from './servers.ts';

/** Every guarantee that holds on the dev server must also hold on a cluster. */
const TESTS = ['test/e2e/{.,cluster,interrupted}/*.test.ts'];

/** They need the dev server's Web UI or its database file, or kill Temporal, which no launcher would restart here. */
const IGNORED = 'test/e2e/{guides,managed-servers,readme,restores}.test.ts';

const started = Date.now();
const say = (line: string): void => {
  const seconds = ((Date.now() - started) / 1_000).toFixed(0);
  process.stdout.write(`[${seconds} s] ${line}\n`);
};
cleanUpAtExit('runner');

let servers: Servers | undefined;
try {
  say('building the app …');
  await runStep('npm', { args: ['run', '--silent', 'build'], env: process.env });
  servers = await startServers(say);
  await migrate(servers);
  say('waiting for the Temporal server …');
  // This waits until the server is ready. Each test stack creates its own namespace later.
  await createNamespace(servers.temporalAddress);
  process.exitCode = await mocha(servers);
} catch (error) {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 1;
} finally {
  await servers?.stop();
  say(process.exitCode === 0 ? 'done' : 'failed');
}

/** Migrates each database as its owner, like the Compose service "migrate". */
async function migrate({ databaseUrl }: Servers): Promise<void> {
  say('migrating each database as its owner, and again …');
  const env = {
    PATH: process.env['PATH'],
    DATABASE_URL: databaseUrl('orders'),
    PAYMENT_DATABASE_URL: databaseUrl('payment'),
    INVENTORY_DATABASE_URL: databaseUrl('inventory'),
  };
  const args = ['dist/postgres/run-migrations.js'];
  await runStep(process.execPath, { args, env });
  const again = await runStep(process.execPath, { args, env });
  if (again.match(/up to date/g)?.length !== 3) throw new Error(`Migrated twice:\n${again}`);
}

async function mocha({ temporalAddress, temporalPid }: Servers): Promise<number> {
  const args = [MOCHA, '--ignore', IGNORED, ...TESTS];
  const child = spawn(process.execPath, args, {
    env: {
      ...process.env,
      CLUSTER_TEMPORAL_ADDRESS: temporalAddress,
      CLUSTER_TEMPORAL_PID: String(temporalPid),
    },
    stdio: 'inherit',
  });
  const [code] = (await once(child, 'exit')) as [number | null];
  return code ?? 1;
}
