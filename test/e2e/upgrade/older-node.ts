import { existsSync } from 'node:fs';
import { mkdir, mkdtempDisposable, rename } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { cacheFolder } from '../../../src/launcher/temporal/cli.ts';
import { execute } from '../../support/process.ts';
import type { Release } from './released-build.ts';

/** The Node on which a release makes its data. An older one comes from conda-forge, and stays in the user's cache. */
export async function nodeFor({ node: major }: Release): Promise<string> {
  if (major === undefined) return process.execPath;
  const cache = resolve(await cacheFolder(process.env['XDG_CACHE_HOME'], '.cache'));
  const folder = join(cache, `node-${major}`);
  const node = join(folder, 'bin/node');
  if (existsSync(node)) return node;
  await mkdir(cache, { recursive: true });
  // Renamed when it is complete, so that an interrupted install is never taken from the cache.
  await using staging = await mkdtempDisposable(join(cache, 'staging-'));
  const prefix = join(staging.path, 'node');
  const args = [
    'create',
    '--yes',
    '--prefix',
    prefix,
    '--channel',
    'conda-forge',
    `nodejs=${major}`,
  ];
  await execute('micromamba', args).catch((cause: unknown) => {
    throw new Error(`This release needs Node ${major}. Install micromamba, which gets it.`, {
      cause,
    });
  });
  await rename(prefix, folder).catch((error: unknown) => {
    // Another test process may have installed it meanwhile.
    if (!existsSync(node)) throw error;
  });
  return node;
}
