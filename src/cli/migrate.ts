import { ConfigError } from '../platform/config/config.ts';
import type { Config, Environment } from '../platform/config/config.ts';
import { migrate as migrateDatabase } from '../platform/postgres/migrate.ts';
import { currentUrl } from '../platform/postgres/url-files.ts';
import { urlWarnings } from '../platform/postgres/url.ts';
import { connectTemporal, temporalConfig } from '../platform/temporal/connect.ts';
import {
  registerCommand,
  registerSearchAttributes,
  SEARCH_ATTRIBUTES,
} from '../platform/temporal/search-attributes.ts';
import { reasonOf } from '../util/reason-of.ts';
import { standaloneConfig } from './command.ts';
import type { Context } from './command.ts';
import { CommandFailure, EXIT } from './exit-codes.ts';
import type { ExitCode } from './exit-codes.ts';
import { USES } from './used-settings.ts';

/**
 * `migrate`: migrates each configured database, and registers the search attributes if Temporal is configured.
 * It is safe to repeat, and to run concurrently.
 */
export async function migrate({ env }: Context): Promise<ExitCode> {
  const config = standaloneConfig(env, USES.migrate);
  for (const warning of urlWarnings(config)) console.error(`warning: ${warning}`);
  try {
    await migrateDatabases(config);
    if (config.temporalAddress !== undefined) await registerAttributes(env);
    return EXIT.done;
  } catch (error) {
    throw new CommandFailure(EXIT.failed, reasonOf(error));
  }
}

async function migrateDatabases({
  databaseUrl,
  paymentDatabaseUrl,
  inventoryDatabaseUrl,
}: Config): Promise<void> {
  const databases = [
    ['orders', databaseUrl, 'DATABASE_URL'],
    ['payment', paymentDatabaseUrl, 'PAYMENT_DATABASE_URL'],
    ['inventory', inventoryDatabaseUrl, 'INVENTORY_DATABASE_URL'],
  ] as const;
  if (databases.every(([, url]) => url === undefined)) {
    throw new ConfigError([
      'One of DATABASE_URL, PAYMENT_DATABASE_URL and INVENTORY_DATABASE_URL must be set: ' +
        'each that is set is migrated.',
    ]);
  }
  for (const [name, url, variable] of databases) {
    if (url === undefined) continue;
    const versions = await migrateDatabase(name, currentUrl(variable, url)).catch(
      (cause: unknown) => {
        const reason = reasonOf(cause);
        throw new Error(`${name}: ${reason}`, { cause });
      },
    );
    console.log(
      `${name}: ${versions.length === 0 ? 'up to date' : `applied ${versions.join(', ')}`}`,
    );
  }
}

async function registerAttributes(env: Environment): Promise<void> {
  const { client, namespace, close } = connectTemporal(temporalConfig(env));
  try {
    await registerSearchAttributes(client.connection, namespace);
    console.log(`temporal: ${SEARCH_ATTRIBUTES.join(', ')} are registered in ${namespace}`);
  } catch (cause) {
    const reason = reasonOf(cause);
    throw new Error(
      `temporal: the search attributes could not be registered (${reason}). ` +
        `Where only an administrator may, run: ${registerCommand(namespace)}`,
      { cause },
    );
  } finally {
    await close();
  }
}
