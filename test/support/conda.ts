import { existsSync } from 'node:fs';
import { mkdir, mkdtempDisposable, rename } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { cacheFolder } from '../../src/launcher/temporal/cli.ts';
import { execute } from './process.ts';

/** The folder with the programs of a package from conda-forge. It stays in the user's cache. */
export async function condaPrograms(name: string, major: number): Promise<string> {
  const cache = resolve(await cacheFolder(process.env['XDG_CACHE_HOME'], '.cache'));
  const folder = join(cache, `${name}-${major}`);
  const programs = join(folder, 'bin');
  if (existsSync(programs)) return programs;
  await mkdir(cache, { recursive: true });
  // Renamed when it is complete, so that an interrupted install is never taken from the cache.
  await using staging = await mkdtempDisposable(join(cache, 'staging-'));
  const prefix = join(staging.path, name);
  const args = [
    'create',
    '--yes',
    '--prefix',
    prefix,
    '--channel',
    'conda-forge',
    `${name}=${major}`,
  ];
  await execute('micromamba', args).catch((cause: unknown) => {
    throw new Error(`This test needs ${name} ${major}. Install micromamba, which gets it.`, {
      cause,
    });
  });
  await rename(prefix, folder).catch((error: unknown) => {
    // Another test process may have installed it meanwhile.
    if (!existsSync(programs)) throw error;
  });
  return programs;
}
