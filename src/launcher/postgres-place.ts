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
import { exists } from './exists.js';
import { canReach, postgresAccount } from './postgres-account.js';
import type { Account } from './postgres-account.js';
import { copyBinaries, installedPostgres, isComplete } from './postgres-binaries.js';

/** Where a cluster goes that root starts in a folder which the server's account can't enter. */
const ELSEWHERE = '/var/lib/order-saga';

const STAGING_PREFIX = 'initializing-';

export interface Place {
  readonly folder: string;
  /** The cluster itself, `PGDATA`. */
  readonly data: string;
  readonly exists: boolean;
  /** `bin`, `lib` and `share` of PostgreSQL. */
  readonly native: string;
  readonly account: Account | undefined;
  /** A folder to make a cluster in, which `commit` turns into `data`. */
  readonly stage: () => Promise<Staging>;
}

interface Staging {
  readonly folder: string;
  readonly data: string;
  readonly commit: () => Promise<void>;
}

/** The folder of a cluster that can't be below `DATA_DIR`: one for each data folder, the same at each start. */
export function folderElsewhere(dataDir: string): string {
  return join(ELSEWHERE, createHash('sha256').update(dataDir).digest('hex').slice(0, 32));
}

export function passwordFile(dataDir: string): string {
  return join(dataDir, 'postgres-password');
}

/**
 * Decides where the cluster is: below the data folder, or elsewhere if root starts us and the server's account cannot
 * enter that folder. An existing cluster stays where it is. Binaries that cannot run from `node_modules` are copied
 * beside the cluster; nothing is written to `node_modules`.
 *
 * @param dataDir absolute, and there.
 */
export async function placeCluster(dataDir: string, say: (line: string) => void): Promise<Place> {
  const account = await postgresAccount();
  const installed = installedPostgres();
  const inside = join(dataDir, 'postgres');
  const elsewhere = folderElsewhere(dataDir);
  const reachable =
    (await canReach(account, dataDir)) &&
    !(account !== undefined && (await exists(join(elsewhere, 'data'))));
  if (!reachable && (await exists(join(inside, 'data')))) {
    throw new Error(
      `The Postgres cluster in ${inside} can't be reached by the account it runs as. Let other users ` +
        `enter each folder above it (chmod o+x).`,
    );
  }
  const folder = reachable ? inside : elsewhere;
  await stayWithData(dataDir, folder);
  await mkdir(folder, { recursive: true });
  // To be passed through by the server's account, whatever the umask.
  if (account !== undefined) await chmod(folder, 0o711);
  if (!reachable) {
    say(`Postgres runs as another user, who can't enter ${dataDir}: its data is in ${folder}`);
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
 * Remembers where the cluster of a data folder is. Its place elsewhere has the folder's path in its name: a data folder
 * that was moved must not begin anew without a word.
 */
async function stayWithData(dataDir: string, folder: string): Promise<void> {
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

/** Whoever removes a data folder wants to begin anew; a cluster that was elsewhere must not come back half. */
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
