/** On a full disk, Postgres and Temporal fail in ways that point elsewhere. */
import { statfs } from 'node:fs/promises';

/** Postgres stops if it cannot add a file of 16 MiB to its log. */
const LEAST_FREE_BYTES = 16 * 1_024 * 1_024;

const INTERVAL_MS = 5_000;

/** @returns what to tell the user, or undefined if there is room or the folder is missing. */
export async function fullDiskUnder(dataDir: string): Promise<string | undefined> {
  const disk = await statfs(dataDir).catch(() => undefined);
  // Some file systems report no size, or no count of files.
  if (disk === undefined || disk.blocks === 0) return undefined;
  const isFull =
    disk.bavail * disk.bsize < LEAST_FREE_BYTES || (disk.files > 0 && disk.ffree === 0);
  return isFull ? `The disk under DATA_DIR (${dataDir}) is full.` : undefined;
}

/**
 * Reports it now, and whenever the disk fills up again. Temporal keeps running, so no exit would tell.
 *
 * @returns a function that stops it.
 */
export async function watchDisk(dataDir: string, say: (line: string) => void): Promise<() => void> {
  let wasFull = false;
  const look = async (): Promise<void> => {
    const problem = await fullDiskUnder(dataDir);
    if (problem !== undefined && !wasFull) say(`${problem} Free some space there.`);
    wasFull = problem !== undefined;
  };
  await look();
  const timer = setInterval(() => void look(), INTERVAL_MS).unref();
  return () => clearInterval(timer);
}
