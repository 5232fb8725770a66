import { existsSync } from 'node:fs';
import { mkdir, mkdtempDisposable, readFile, rename } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { cacheFolder } from '../../../src/launcher/temporal/cli.ts';
import { ROOT } from '../../support/build.ts';
import { copyInstalled } from '../../support/packages.ts';
import { execute } from '../../support/process.ts';

export interface Release {
  /** The number of its data format. */
  readonly format: number;
  readonly commit: string;
  /** A major version of Node, if the release finishes no order on today's. */
  readonly node?: number;
}

export const LAST_RELEASE: Release = { format: 10, commit: '47d5d480' };

/** One release for each data format, oldest first. */
export const FORMATS: readonly Release[] = [
  { format: 1, commit: 'de654b5' },
  { format: 2, commit: 'dd6131c', node: 22 },
  { format: 3, commit: 'e5bd038', node: 22 },
  { format: 4, commit: '75c3d551' },
  { format: 5, commit: 'a194c112' },
  { format: 6, commit: '6c75c5b1' },
  { format: 7, commit: '65855552' },
  { format: 8, commit: 'f6cae469' },
  { format: 9, commit: 'a7e0a208' },
  LAST_RELEASE,
];

/** The releases whose data this run opens. The suite `integration` sets `TEST_RELEASES=last`. */
export const RELEASES = process.env['TEST_RELEASES'] === 'last' ? [LAST_RELEASE] : FORMATS;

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
  await using staging = await mkdtempDisposable(join(cache, 'staging-'));
  const cwd = staging.path;
  await execute('git', ['archive', '--output', join(cwd, 'source.tar'), commit], { cwd: ROOT });
  await execute('tar', ['-xf', 'source.tar'], { cwd });
  if (isDeepStrictEqual(await lockedIn(cwd), await lockedIn(ROOT))) await copyInstalled(cwd);
  else await execute('npm', ['ci', '--prefer-offline', '--no-audit', '--no-fund'], { cwd });
  await execute('npm', ['run', 'build'], { cwd });
  await rename(cwd, folder).catch((error: unknown) => {
    // Another test process may have built it meanwhile.
    if (!existsSync(folder)) throw error;
  });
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
