import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { ROOT } from '../support/build.js';

const execute = promisify(execFile);

/** The commit that the upgrade tests start from: the first release, unless UPGRADE_FROM names another. */
export const RELEASE = process.env['UPGRADE_FROM'] ?? 'de654b5';

/**
 * Builds the release from git history with the packages of its own lockfile, and caches it.
 *
 * @returns the folder of the build.
 */
export async function releasedBuild(): Promise<string> {
  const commit = await releaseCommit();
  const cache = join(ROOT, '.cache/releases');
  const folder = join(cache, commit);
  if (existsSync(folder)) return folder;
  await mkdir(cache, { recursive: true });
  // Renamed when it is complete, so that an interrupted build is never taken from the cache.
  const cwd = await mkdtemp(join(cache, 'staging-'));
  try {
    await execute('git', ['archive', '--output', join(cwd, 'source.tar'), commit], { cwd: ROOT });
    await execute('tar', ['-xf', 'source.tar'], { cwd });
    await execute('npm', ['ci', '--prefer-offline', '--no-audit', '--no-fund'], { cwd });
    await execute('npm', ['run', 'build'], { cwd });
    await rename(cwd, folder);
  } finally {
    await rm(cwd, { recursive: true, force: true });
  }
  return folder;
}

async function releaseCommit(): Promise<string> {
  const args = ['rev-parse', '--verify', `${RELEASE}^{commit}`];
  const { stdout } = await execute('git', args, { cwd: ROOT }).catch((cause: unknown) => {
    const hint = 'In a shallow clone, run "git fetch --unshallow".';
    throw new Error(`The upgrade tests need commit ${RELEASE} in git history. ${hint}`, { cause });
  });
  return stdout.trim();
}
