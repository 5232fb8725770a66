import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { exists } from '../../../src/launcher/exists.ts';
import { cacheFolder } from '../../../src/launcher/temporal/cli.ts';
import { execute } from '../../support/process.ts';

/** A program that is built from a Go module, pinned to one version of it. */
export interface GoProgram {
  readonly package: string;
  readonly version: string;
}

/** Builds take minutes and would use all cores, so run two compilers at a low priority. */
const NICE_ARGS = ['-n', '15'] as const;
const GOFLAGS = '-p=2';

/**
 * Builds a program once and keeps it in the user's cache folder.
 *
 * @returns the program's path.
 * @throws Error if Go is missing or the build fails.
 */
export async function goProgram(
  { package: path, version }: GoProgram,
  say: (line: string) => void,
): Promise<string> {
  const cache = join(await cacheFolder(process.env['XDG_CACHE_HOME'], '.cache'), 'go-programs');
  const folder = join(cache, `${path.replaceAll('/', '+')}@${version}`);
  const program = join(folder, basename(path));
  if (await exists(program)) return program;
  await requireGo(path);
  await mkdir(cache, { recursive: true });
  // Build in a staging folder, so that an interrupted build is never taken from the cache.
  const staging = await mkdtemp(join(cache, 'staging-'));
  try {
    say(`building ${path}@${version}, once; that takes minutes …`);
    await build(`${path}@${version}`, staging);
    await rename(staging, folder);
  } finally {
    await rm(staging, { recursive: true, force: true });
  }
  return program;
}

async function build(target: string, folder: string): Promise<void> {
  const child = spawn('nice', [...NICE_ARGS, 'go', 'install', target], {
    env: { ...process.env, GOFLAGS: `${process.env['GOFLAGS'] ?? ''} ${GOFLAGS}`, GOBIN: folder },
    // Build outside any module, so that this project's files cannot affect versions.
    cwd: folder,
    stdio: ['ignore', 'inherit', 'inherit'],
  });
  const [code] = (await once(child, 'exit')) as [number | null];
  if (code !== 0) throw new Error(`"go install ${target}" ended with ${code ?? 'a signal'}.`);
}

async function requireGo(path: string): Promise<void> {
  await execute('go', ['version']).catch((cause: unknown) => {
    throw new Error(`Go 1.27 or newer must be on PATH: ${path} is built from source.`, { cause });
  });
}
