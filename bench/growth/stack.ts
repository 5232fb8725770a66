/** A stack on new databases, with a connection to each. */
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import pg from 'pg';
import { startPostgres } from '../../src/launcher/postgres/server.ts';
import { freePort } from '../../src/platform/http/free-port.ts';
import { say, signal } from '../session.ts';
import { startOurs } from '../systems/ours.ts';
import type { Ours } from '../systems/ours.ts';
import { withSystem } from '../systems/system.ts';
import type { SystemContext } from '../systems/system.ts';
import type { Databases } from './history.ts';

/** A short interval, so that the purge starts soon after the rows are inserted. */
const SETTINGS = { PURGE_INTERVAL_SECONDS: '5', RATE_LIMIT_PER_MINUTE: '1000000000' };

export interface Stack extends Ours {
  readonly databases: Databases;
}

/** @param serverUrl a Postgres server to use instead of an embedded one. The databases are dropped afterwards. */
export function withStack(
  serverUrl: string | undefined,
  use: (stack: Stack) => Promise<void>,
): Promise<void> {
  return withSystem((context) => startStack(context, serverUrl), { say, signal }, use);
}

async function startStack(context: SystemContext, givenUrl: string | undefined): Promise<Stack> {
  const serverUrl = givenUrl ?? (await startEmbedded(context));
  const server = await connect(context, serverUrl);
  const create = async (): Promise<string> => {
    const name = `bench_growth_${randomUUID().replaceAll('-', '')}`;
    await server.query(`create database ${name}`);
    context.onStop(() => server.query(`drop database ${name} with (force)`));
    return Object.assign(new URL(serverUrl), { pathname: name }).href;
  };
  const system = await startOurs(context, {
    ...SETTINGS,
    DATABASE_URL: await create(),
    PAYMENT_DATABASE_URL: await create(),
    INVENTORY_DATABASE_URL: await create(),
  });
  const databases = {
    orders: await connect(context, system.ordersUrl),
    payment: await connect(context, system.paymentUrl),
    inventory: await connect(context, system.inventoryUrl),
  };
  return { ...system, databases };
}

async function startEmbedded({ folder, onStop }: SystemContext): Promise<string> {
  const { url, stop } = await startPostgres({
    dataDir: folder,
    port: await freePort(),
    logFile: join(folder, 'postgres.log'),
    say,
    settings: ['shared_preload_libraries=pg_stat_statements'],
  });
  onStop(stop);
  return url('postgres');
}

async function connect({ onStop }: SystemContext, connectionString: string): Promise<pg.Client> {
  const client = new pg.Client({ connectionString });
  await client.connect();
  onStop(() => client.end());
  return client;
}
