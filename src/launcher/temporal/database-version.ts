/** Temporal does not support downgrades, so each database has a file with the newest server that opened it. */
import { readFile, rename, writeFile } from 'node:fs/promises';
import { olderLog } from '../data-folder.ts';
import { exists } from '../exists.ts';
import type { OldestServer } from './cli-options.ts';
import { compareVersions, isVersion, serverVersionsIn } from './cli-version.ts';

/** No database without a version file was written by an older server than this. */
const OLDEST_UNRECORDED = '1.32.0';

export const versionFile = (database: string): string => `${database}.version`;

/** Exists beside a new database until its server has created the schema. */
export const unfinishedMark = (database: string): string => `${database}.unfinished`;

/**
 * The oldest server that may open this database, or undefined if it holds no data yet.
 *
 * @param logFile the server's log, which tells the version if the version file is missing.
 * @throws Error if the version file is damaged.
 */
export async function oldestServerFor(
  database: string,
  logFile: string,
): Promise<OldestServer | undefined> {
  if (!(await exists(database)) || (await exists(unfinishedMark(database)))) return undefined;
  const file = versionFile(database);
  if (!(await exists(file))) {
    const why = `which is assumed to have written ${database}, because ${file} is missing`;
    return { version: await newestLogged(logFile), why };
  }
  const version = (await readFile(file, 'utf8')).trim();
  if (isVersion(version)) return { version, why: `which wrote ${database}` };
  throw new Error(
    `${file} must contain the version of the Temporal server that last ran, such as 1.32.0. Correct or remove it.`,
  );
}

/** Call it before the server starts: a server that is killed at once may already have written. */
export async function recordServer(database: string, version: string): Promise<void> {
  const file = versionFile(database);
  // An unchanged file is not rewritten, so that a server can restart on a full disk.
  if ((await readFile(file, 'utf8').catch(() => '')).trim() === version) return;
  await writeFile(`${file}.new`, `${version}\n`, { flush: true });
  await rename(`${file}.new`, file);
}

async function newestLogged(logFile: string): Promise<string> {
  const logs = await Promise.all(
    [logFile, olderLog(logFile)].map((file) => readFile(file, 'utf8').catch(() => '')),
  );
  return logs
    .flatMap(serverVersionsIn)
    .reduce((a, b) => (compareVersions(a, b) < 0 ? b : a), OLDEST_UNRECORDED);
}
