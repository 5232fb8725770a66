import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { cacheFolder } from '../../src/launcher/temporal-cli.js';

const execute = promisify(execFile);

/**
 * A file of a Debian package: installed, or else unpacked once and kept in the cache folder, which takes no root.
 *
 * @param find looks for the file below a root folder.
 * @throws Error where it is missing and the package can't be had.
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
    // A fresh machine may not know yet which packages there are.
    await download().catch(() => execute('apt-get', ['update']).then(download));
    const [archive = ''] = await readdir(staging);
    await execute('dpkg-deb', ['--extract', join(staging, archive), cache]);
    await rm(staging, { recursive: true, force: true });
  } catch (cause) {
    throw new Error(
      `${name} is missing, and its package could not be had: "apt-get install ${name}".`,
      { cause },
    );
  }
  const unpacked = await find(cache);
  if (unpacked === undefined) throw new Error(`The package of ${name} lacks what is needed of it.`);
  return unpacked;
}
