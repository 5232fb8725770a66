import { link, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { startTimeOf } from './process/identity.ts';

interface Holder {
  readonly pid: number;
  readonly startTime: string;
  readonly dataDir: string;
}

/** The pid of the launcher that runs this data folder's stack, or undefined if none is running. */
export async function runningLauncher(dataDir: string): Promise<number | undefined> {
  const holder = await readHolder(lockFile(dataDir));
  if (holder?.dataDir !== dataDir) return undefined;
  return (await isAlive(holder)) ? holder.pid : undefined;
}

/**
 * Takes the lock of the data folder, which must exist.
 *
 * @returns false if another launcher holds it, or took it at the same moment.
 */
export async function takeLock(dataDir: string): Promise<boolean> {
  const path = lockFile(dataDir);
  const mine = `${path}.${process.pid}`;
  const holder: Holder = {
    pid: process.pid,
    startTime: (await startTimeOf(process.pid)) ?? '',
    dataDir,
  };
  await writeFile(mine, JSON.stringify(holder));
  try {
    // A hard link fails if the file exists, and never shows a partly written file.
    if (await linked(mine, path)) return true;
    if ((await runningLauncher(dataDir)) !== undefined) return false;
    return await replaceDead(dataDir, mine);
  } finally {
    await rm(mine, { force: true });
  }
}

export async function releaseLock(dataDir: string): Promise<void> {
  const path = lockFile(dataDir);
  if ((await readHolder(path))?.pid === process.pid) await rm(path, { force: true });
}

/** Replaces a dead launcher's lock. It checks the removed file again, because another launcher may have been faster. */
async function replaceDead(dataDir: string, mine: string): Promise<boolean> {
  const path = lockFile(dataDir);
  const taken = `${mine}.taken`;
  await rename(path, taken).catch(() => undefined);
  try {
    const holder = await readHolder(taken);
    const alive = holder?.dataDir === dataDir && (await isAlive(holder));
    if (!alive) return await linked(mine, path);
    await linked(taken, path);
    return false;
  } finally {
    await rm(taken, { force: true });
  }
}

async function isAlive({ pid, startTime }: Holder): Promise<boolean> {
  const actual = await startTimeOf(pid);
  // A stored lock may lack the start time, and must not match a process that is gone.
  return actual !== undefined && actual === startTime;
}

function lockFile(dataDir: string): string {
  return join(dataDir, 'launcher.lock');
}

async function readHolder(path: string): Promise<Holder | undefined> {
  try {
    return JSON.parse(await readFile(path, 'utf8')) as Holder;
  } catch {
    return undefined;
  }
}

function linked(from: string, to: string): Promise<boolean> {
  return link(from, to).then(
    () => true,
    (error: unknown) => {
      if (error instanceof Error && 'code' in error && error.code === 'EEXIST') return false;
      throw error;
    },
  );
}
