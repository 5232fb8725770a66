import { createHash } from 'node:crypto';
import {
  chmod,
  chown,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  rename,
  rm,
  writeFile,
} from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { exists } from '../exists.ts';
import { canReach, postgresAccount } from './account.ts';
import type { Account } from './account.ts';
import { copyBinaries, installedPostgres, isComplete } from './binaries.ts';

/** Holds the cluster if root starts the stack in a folder that the Postgres account cannot enter. */
const OUTSIDE_ROOT = '/var/lib/order-saga';

const STAGING_PREFIX = 'initializing-';

export interface Cluster {
  readonly folder: string;
  /** The cluster itself, `PGDATA`. */
  readonly data: string;
  readonly exists: boolean;
  /** `bin`, `lib` and `share` of PostgreSQL. */
  readonly native: string;
  readonly account: Account | undefined;
  /** Creates a staging folder for a new cluster. `commit` moves the cluster to `data`. */
  readonly stage: () => Promise<Staging>;
}

interface Staging {
  readonly folder: string;
  readonly data: string;
  readonly commit: () => Promise<void>;
}

/** The folder of a cluster that cannot be in `DATA_DIR`. Each data folder always gets the same one. */
export function outsideFolder(dataDir: string): string {
  return join(OUTSIDE_ROOT, createHash('sha256').update(dataDir).digest('hex').slice(0, 32));
}

export function passwordFile(dataDir: string): string {
  return join(dataDir, 'postgres-password');
}

/**
 * Chooses the cluster's folder. It is inside the data folder, unless the launcher is root and the Postgres account
 * cannot enter that folder. An existing cluster stays where it is. Binaries that cannot run from `node_modules` are
 * copied beside the cluster, and nothing is written to `node_modules`.
 *
 * @param dataDir an existing folder, as an absolute path.
 */
export async function placeCluster(dataDir: string, say: (line: string) => void): Promise<Cluster> {
  const account = await postgresAccount();
  const installed = installedPostgres();
  const inside = join(dataDir, 'postgres');
  const elsewhere = outsideFolder(dataDir);
  const reachable =
    (await canReach(account, dataDir)) &&
    !(account !== undefined && (await exists(join(elsewhere, 'data'))));
  if (!reachable && (await exists(join(inside, 'data')))) {
    throw new Error(
      `The Postgres account cannot reach the cluster in ${inside}. Let other users ` +
        `enter each folder above it (chmod o+x).`,
    );
  }
  const folder = reachable ? inside : elsewhere;
  await recordFolder(dataDir, folder);
  await mkdir(folder, { recursive: true });
  // The Postgres account must be able to enter it, whatever the umask is.
  if (account !== undefined) await chmod(folder, 0o711);
  if (!reachable) {
    say(`Postgres runs as another user, who cannot enter ${dataDir}. Its data is in ${folder}`);
    await chmod(dirname(folder), 0o711);
    await setAsideOrphan(dataDir, folder, say);
  }
  await removeLeftovers(folder);
  const data = join(folder, 'data');
  const runsInPlace =
    (await isComplete(installed.native)) &&
    (await canReach(account, join(installed.native, 'bin', 'postgres')));
  return {
    folder,
    data,
    exists: await exists(data),
    native: runsInPlace ? installed.native : await copyBinaries(installed, folder),
    account,
    stage: () => stageIn(folder, account),
  };
}

/**
 * Records the cluster's folder, and throws if the data is still in the previous one. The name of an outside folder
 * depends on the data folder's path, so a moved data folder would otherwise silently start with empty databases.
 */
async function recordFolder(dataDir: string, folder: string): Promise<void> {
  const file = join(dataDir, 'postgres-folder');
  const before = (await exists(file)) ? (await readFile(file, 'utf8')).trim() : folder;
  const isThere = await exists(join(folder, 'data'));
  if (before !== folder && !isThere && (await exists(join(before, 'data')))) {
    throw new Error(
      `The Postgres data of ${dataDir} is in ${before}, because the data folder has moved. ` +
        `Copy it: cp -a ${before} ${folder}. Or remove ${file} to start with empty databases.`,
    );
  }
  await writeFile(file, `${folder}\n`);
}

export async function chownTo(account: Account | undefined, path: string): Promise<void> {
  if (account !== undefined) await chown(path, account.uid, account.gid);
}

async function stageIn(folder: string, account: Account | undefined): Promise<Staging> {
  const staging = await mkdtemp(join(folder, STAGING_PREFIX));
  await chownTo(account, staging);
  const data = join(staging, 'data');
  return {
    folder: staging,
    data,
    commit: async () => {
      await rename(data, join(folder, 'data'));
      await rm(staging, { recursive: true, force: true });
    },
  };
}

/** A user who removes the data folder wants a fresh start, so its outside cluster must not be reused. */
async function setAsideOrphan(
  dataDir: string,
  folder: string,
  say: (line: string) => void,
): Promise<void> {
  const data = join(folder, 'data');
  if (!(await exists(data)) || (await exists(passwordFile(dataDir)))) return;
  const aside = `${data}-of-a-removed-folder-${Date.now()}`;
  await rename(data, aside);
  say(`${dataDir} is new. The Postgres data of the removed data folder is kept in ${aside}`);
}

async function removeLeftovers(folder: string): Promise<void> {
  const names = await readdir(folder);
  const leftovers = names.filter((name) => /^(initializing|copying)-/.test(name));
  await Promise.all(
    leftovers.map((name) => rm(join(folder, name), { recursive: true, force: true })),
  );
}
