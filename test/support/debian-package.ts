import { mkdir, mkdtemp, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { cacheFolder } from '../../src/launcher/temporal/cli.ts';
import { execute } from './process.ts';

/**
 * Finds a file of a Debian package. A package that is not installed is unpacked into the cache, without root.
 *
 * @param find looks for the file below a root folder.
 * @throws Error if it is missing and the package cannot be downloaded.
 */
export async function fileOfPackage(
  name: string,
  find: (root: string) => Promise<string | undefined>,
): Promise<string> {
  const cache = join(await cacheFolder(process.env['XDG_CACHE_HOME'], '.cache'), name);
  const known = (await find('/')) ?? (await find(cache));
  if (known !== undefined) return known;
  try {
    await mkdir(cache, { recursive: true });
    const staging = await mkdtemp(join(cache, 'staging-'));
    const download = () => execute('apt-get', ['download', name], { cwd: staging });
    // A fresh machine may have no package lists.
    await download().catch(() => execute('apt-get', ['update']).then(download));
    const [archive = ''] = await readdir(staging);
    await execute('dpkg-deb', ['--extract', join(staging, archive), cache]);
    await rm(staging, { recursive: true, force: true });
  } catch (cause) {
    throw new Error(
      `${name} is missing, and its package could not be downloaded. Run "apt-get install ${name}".`,
      { cause },
    );
  }
  const unpacked = await find(cache);
  if (unpacked === undefined) throw new Error(`The package ${name} lacks the expected file.`);
  return unpacked;
}

/** The same for a file that Debian 13 has moved to another package than that of Debian 12. */
export const fileOfRenamedPackage = (
  [older, newer]: readonly [string, string],
  find: (root: string) => Promise<string | undefined>,
): Promise<string> => fileOfPackage(older, find).catch(() => fileOfPackage(newer, find));
