import { copyFile, mkdir, realpath, rename, stat, truncate, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { StackSettings } from './environment.js';
import type { RoleName } from './stack-file.js';

/** 10 MB a log: weeks of an idle stack, and still opened by any editor. One older file is kept. */
const MAX_LOG_BYTES = 10_000_000;

/** The settings with symlinks of the data folder followed, so that one folder has one name. Makes nothing. */
export async function resolvedFolder(settings: StackSettings): Promise<StackSettings> {
  return { ...settings, dataDir: await realName(settings.dataDir) };
}

async function realName(folder: string): Promise<string> {
  try {
    return await realpath(folder);
  } catch {
    const parent = dirname(folder);
    return parent === folder ? folder : join(await realName(parent), basename(folder));
  }
}

export function temporalDatabase(dataDir: string): string {
  return join(dataDir, 'temporal.db');
}

/** The log of a role; a log that has grown large is set aside first. */
export async function logFile(dataDir: string, program: RoleName | 'app'): Promise<string> {
  const folder = join(dataDir, 'logs');
  await mkdir(folder, { recursive: true });
  const path = join(folder, `${program}.log`);
  if (await isLarge(path, MAX_LOG_BYTES)) await rename(path, olderLog(path));
  return path;
}

/**
 * Empties a log that has grown large, and keeps a copy. Who writes to it appends, and so goes on at the new end; a line
 * that comes between copy and cut is lost.
 *
 * @returns whether it was large.
 */
export async function cutLog(path: string, maxBytes = MAX_LOG_BYTES): Promise<boolean> {
  if (!(await isLarge(path, maxBytes))) return false;
  await copyFile(path, olderLog(path));
  await truncate(path);
  return true;
}

export const olderLog = (path: string): string => `${path}.1`;

const isLarge = (path: string, maxBytes: number): Promise<boolean> =>
  stat(path).then(
    ({ size }) => size > maxBytes,
    () => false,
  );

/**
 * A Temporal configuration file that says nothing: with it in `TEMPORAL_CONFIG_FILE`, no role reads the one in the
 * home folder. Its one profile must be there: `@temporalio/envconfig` 1.24 trips over a file without any.
 */
export async function writeTemporalProfile(dataDir: string): Promise<string> {
  const path = join(dataDir, 'temporal.toml');
  await writeFile(path, '[profile.default]\n');
  return path;
}
