import { openDatabases } from '../../src/cli/doctor/databases.ts';
import type { Databases } from '../../src/cli/doctor/databases.ts';
import type { Config } from '../../src/platform/config/config.ts';

/** Runs some of doctor's checks on the databases of a configuration. */
export async function onDatabases<T>(
  config: Config,
  run: (databases: Databases) => Promise<T>,
): Promise<T> {
  await using databases = await openDatabases(config);
  return await run(databases);
}
