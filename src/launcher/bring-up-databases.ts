import { migrate } from '../platform/postgres/migrate.ts';
import { logFile } from './data-folder.ts';
import type { StackSettings } from './environment.ts';
import type { LaunchOptions } from './launch-options.ts';
import { seedInventory } from './postgres/seed.ts';
import { createDatabases, startPostgres } from './postgres/server.ts';
import type { PostgresServer } from './postgres/server.ts';
import { SERVER_STOP_GRACE_MS } from './process/supervisor.ts';
import type { OpenStack } from './stack.ts';

interface Databases {
  readonly databaseUrl: string;
  readonly paymentDatabaseUrl: string;
  readonly inventoryDatabaseUrl: string;
  readonly folder: string | undefined;
}

/** Starts the embedded Postgres unless all three databases are elsewhere, then migrates and seeds them. */
export async function bringUpDatabases(
  stack: OpenStack,
  settings: StackSettings,
  options: LaunchOptions,
): Promise<Databases> {
  const { databaseUrl, paymentDatabaseUrl, inventoryDatabaseUrl } = settings.config;
  let orders = databaseUrl;
  let payment = paymentDatabaseUrl;
  let inventory = inventoryDatabaseUrl;
  let folder: string | undefined;
  if (orders === undefined || payment === undefined || inventory === undefined) {
    const server = await bringUpPostgres(stack, settings, options);
    await createDatabases(server, ['orders', 'payment', 'inventory']);
    orders ??= server.url('orders');
    payment ??= server.url('payment');
    inventory ??= server.url('inventory');
    folder = server.folder;
  }
  await Promise.all([
    migrate('orders', orders),
    migrate('payment', payment),
    migrate('inventory', inventory),
  ]);
  await seedInventory(inventory);
  return {
    databaseUrl: orders,
    paymentDatabaseUrl: payment,
    inventoryDatabaseUrl: inventory,
    folder,
  };
}

async function bringUpPostgres(
  stack: OpenStack,
  { config, dataDir }: StackSettings,
  { say }: LaunchOptions,
): Promise<PostgresServer> {
  let server: PostgresServer | undefined;
  await stack.start(
    {
      name: 'postgres',
      entries: ['postgres'],
      stopSignal: 'SIGINT',
      stopGraceMs: SERVER_STOP_GRACE_MS,
      start: async (onChild, signal) => {
        server = await startPostgres({
          dataDir,
          port: config.postgresPort,
          logFile: await logFile(dataDir, 'postgres'),
          say,
          signal,
          onFolder: (postgresFolder) => stack.record({ postgresFolder }),
          onChild,
        });
      },
    },
    `postgres://127.0.0.1:${config.postgresPort}`,
  );
  if (server === undefined) throw new Error('Postgres was started, but is not running.');
  return server;
}
