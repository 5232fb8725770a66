import { copyFile, mkdir, realpath, rename, stat, truncate, writeFile } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { StackSettings } from './environment.ts';
import type { ProcessName } from './stack-file.ts';

/** Holds weeks of an idle stack, and any editor can open it. One older file is kept. */
const MAX_LOG_BYTES = 10_000_000;

/** Resolves symlinks in the data folder's path, so that one folder has one name. Creates nothing. */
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

/** Returns the path of a process's log, after rotating the log if it is too large. */
export async function logFile(dataDir: string, program: ProcessName | 'app'): Promise<string> {
  const folder = join(dataDir, 'logs');
  await mkdir(folder, { recursive: true });
  const path = join(folder, `${program}.log`);
  if (await isLarge(path, MAX_LOG_BYTES)) await rename(path, olderLog(path));
  return path;
}

/**
 * Copies and truncates a log that is too large. The writer appends, so it continues at the new end. A line that is
 * written between the copy and the truncation is lost.
 *
 * @returns whether the log was rotated.
 */
export async function rotateLog(path: string, maxBytes = MAX_LOG_BYTES): Promise<boolean> {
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
 * Writes an empty Temporal profile file. With it in `TEMPORAL_CONFIG_FILE`, no process reads the one in the home
 * folder. It needs one profile, because `@temporalio/envconfig` 1.24 fails on a file without any.
 */
export async function writeTemporalProfile(dataDir: string): Promise<string> {
  const path = join(dataDir, 'temporal.toml');
  await writeFile(path, '[profile.default]\n');
  return path;
}
