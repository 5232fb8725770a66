import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rename, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { cacheFolder } from '../../../src/launcher/temporal/cli.js';
import { ROOT } from '../../support/build.js';
import { copyInstalled } from '../../support/packages.js';
import { execute } from '../../support/process.js';

export interface Release {
  readonly commit: string;
  /** The upgrade level of its databases. `upgrade-level.ts` lists the features of each. */
  readonly level: number;
}

/** Oldest first. */
export const ALL_RELEASES: readonly Release[] = [
  { commit: 'de654b5', level: 1 },
  { commit: 'dd6131c', level: 2 },
  { commit: 'e5bd038', level: 3 },
  { commit: '75c3d551', level: 4 },
  { commit: 'a194c112', level: 5 },
  { commit: '6c75c5b1', level: 5 },
  { commit: '65855552', level: 5 },
  { commit: 'eeab409f', level: 5 },
  { commit: '122b6e26', level: 5 },
  { commit: '269aee90', level: 5 },
  { commit: '223db671', level: 5 },
  { commit: 'e829f2b2', level: 5 },
];

/** The releases that this run upgrades from. CI's tier sets `TEST_RELEASES=newest` unless the variable is set. */
export const RELEASES =
  process.env['TEST_RELEASES'] === 'newest' ? ALL_RELEASES.slice(-1) : ALL_RELEASES;

/** The releases that have the library, and the CLI's refund commands. */
export const LIBRARY_RELEASES = RELEASES.filter(({ level }) => level >= 2);

/** The releases that have `@order-saga/client`. */
export const CLIENT_RELEASES = RELEASES.filter(({ level }) => level >= 3);

/** For a hook that may have to install and build a release. */
export const BUILD_TIMEOUT_MS = 900_000;

/**
 * Builds the release from git history with the packages of its own lockfile, and keeps it in the user's cache
 * folder, so that a new checkout need not build it again.
 *
 * @returns the folder of the build.
 */
export async function releasedBuild(release: Release): Promise<string> {
  const commit = await fullHashOf(release);
  const cache = resolve(await cacheFolder(process.env['XDG_CACHE_HOME'], '.cache'), 'releases');
  const folder = join(cache, commit);
  if (existsSync(folder)) return folder;
  await mkdir(cache, { recursive: true });
  // Renamed when it is complete, so that an interrupted build is never taken from the cache.
  const cwd = await mkdtemp(join(cache, 'staging-'));
  try {
    await execute('git', ['archive', '--output', join(cwd, 'source.tar'), commit], { cwd: ROOT });
    await execute('tar', ['-xf', 'source.tar'], { cwd });
    if (isDeepStrictEqual(await lockedIn(cwd), await lockedIn(ROOT))) await copyInstalled(cwd);
    else await execute('npm', ['ci', '--prefer-offline', '--no-audit', '--no-fund'], { cwd });
    await execute('npm', ['run', 'build'], { cwd });
    await rename(cwd, folder).catch((error: unknown) => {
      // Another test process may have built it meanwhile.
      if (!existsSync(folder)) throw error;
    });
  } finally {
    await rm(cwd, { recursive: true, force: true });
  }
  return folder;
}

/** The dependencies in a lockfile, without the app's own entry, which has its version. */
async function lockedIn(folder: string): Promise<object> {
  const lock = await readFile(join(folder, 'package-lock.json'), 'utf8');
  return { ...(JSON.parse(lock) as { packages: object }).packages, '': undefined };
}

async function fullHashOf({ commit }: Release): Promise<string> {
  const args = ['rev-parse', '--verify', `${commit}^{commit}`];
  const { stdout } = await execute('git', args, { cwd: ROOT }).catch((cause: unknown) => {
    const hint = 'In a shallow clone, run "git fetch --unshallow".';
    throw new Error(`The upgrade tests need commit ${commit} in git history. ${hint}`, { cause });
  });
  return stdout.trim();
}
