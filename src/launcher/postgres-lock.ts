import { readdir, readFile, readlink, rm } from 'node:fs/promises';
import { join } from 'node:path';

/**
 * Removes the lock file of a killed server whose pid is taken for a living one: in a container whose first process does
 * not reap, a killed Postgres stays a zombie for ever; and after a restart of the machine somebody else may have it.
 *
 * Only where no process of that server holds the data folder open any more, as /proc tells.
 *
 * @returns whether the lock is gone.
 */
export async function removeStaleLock(data: string): Promise<boolean> {
  const lock = join(data, 'postmaster.pid');
  const text = await readFile(lock, 'utf8').catch(() => '');
  const pid = Number(text.split('\n')[0]);
  if (!Number.isInteger(pid) || pid < 2) return false;
  const status = await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => '');
  if (status === '' || (await isHeldOpen(data))) return false;
  await rm(lock, { force: true });
  return true;
}

/** Every process of Postgres has the data folder as its working directory. */
async function isHeldOpen(data: string): Promise<boolean> {
  const pids = (await readdir('/proc')).filter((name) => /^[0-9]+$/.test(name));
  const folders = await Promise.all(
    pids.map((pid) => readlink(`/proc/${pid}/cwd`).catch(() => undefined)),
  );
  return folders.includes(data);
}
