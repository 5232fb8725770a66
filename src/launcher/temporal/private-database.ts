import { chmod } from 'node:fs/promises';
import { exists } from '../exists.ts';
import { versionFile } from './database-version.ts';

/**
 * Lets only their owner read a database's files, which hold the histories of all orders. SQLite gives the database's
 * mode to each file that it creates later.
 */
export async function makePrivate(database: string): Promise<void> {
  const files = [database, `${database}.old`].flatMap((one) => [one, `${one}-wal`, `${one}-shm`]);
  for (const file of [...files, versionFile(database)]) {
    if (await exists(file)) await chmod(file, 0o600);
  }
}
