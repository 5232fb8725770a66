/** Packs and installs a package as a user does, outside the checkout. */
import { existsSync } from 'node:fs';
import { chmod, cp, readFile, realpath, rm, writeFile } from 'node:fs/promises';
import { basename, delimiter, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { temporaryFolder } from './cleanup.ts';
import { ROOT } from './build.ts';
import { execute } from './process.ts';

/** PATH without the checkout's programs, so that a package cannot use our compiler. */
export const USER_PATH = (process.env['PATH'] ?? '')
  .split(delimiter)
  .filter((folder) => !folder.includes('node_modules'))
  .join(delimiter);

export interface Project {
  readonly folder: string;
  /** `npm install` of tarball paths, git URLs and flags. */
  readonly install: (...args: string[]) => Promise<void>;
  readonly remove: () => Promise<void>;
}

/** Runs a program. @returns its standard output. @throws Error with all of its output if it fails. */
export async function runIn(cwd: string, program: string, ...args: string[]): Promise<string> {
  return (await execute(program, args, { cwd, env: { ...process.env, PATH: USER_PATH } })).stdout;
}

/** An npm project without dependencies, in a temporary folder. */
export async function createProject(): Promise<Project> {
  const folder = temporaryFolder('project');
  // Under root, Postgres runs as another user and must get through.
  await chmod(folder, 0o711);
  await writeFile(join(folder, 'package.json'), '{ "private": true, "type": "module" }\n');
  return {
    folder,
    install: async (...args) => {
      // Not --prefer-offline: a package's cached version list may lack a version that a newer package needs.
      await runIn(folder, 'npm', 'install', '--no-audit', '--no-fund', ...args);
    },
    remove: () => rm(folder, { recursive: true, force: true }),
  };
}

export type PackageName = 'core' | 'client';

/** Packs a package of a build into a folder. @returns the tarball's path. */
export const packIn = async (root: string, name: PackageName, folder: string): Promise<string> =>
  (
    await runIn(
      root,
      'env',
      `TMPDIR=${temporaryFolder('packing')}`,
      'npm',
      'run',
      '--silent',
      `pack:${name}`,
      '--',
      folder,
    )
  ).trim();

const packed: Partial<Record<PackageName, { readonly file: string; readonly bytes: Buffer }>> = {};

/** Puts a package of the checkout into a folder. It packs once per test process. @returns the tarball's path. */
export async function packCurrent(name: PackageName, folder: string): Promise<string> {
  if (packed[name] === undefined) {
    const path = await packIn(ROOT, name, folder);
    packed[name] = { file: basename(path), bytes: await readFile(path) };
  }
  const tarball = join(folder, packed[name].file);
  await writeFile(tarball, packed[name].bytes);
  return tarball;
}

/** Copies the checkout's installed packages into a folder, which is much faster than unpacking them again. */
export async function copyInstalled(folder: string): Promise<void> {
  await execute('cp', ['-a', await realpath(join(ROOT, 'node_modules')), folder]);
}

/** Copies a folder of `examples` into a project, and installs the packed library there. @returns the tarball's path. */
export async function installExample({ folder, install }: Project, name: string): Promise<string> {
  const tarball = await packCurrent('core', folder);
  const example = join(ROOT, 'examples', name);
  for (const file of (await runIn(example, 'git', 'ls-files')).trim().split('\n')) {
    await cp(join(example, file), join(folder, file));
  }
  await install(tarball);
  return tarball;
}

/** `npm pack` of the checkout into a folder. @returns the tarball's path. */
export async function packApp(destination: string): Promise<string> {
  const output = await runIn(ROOT, 'npm', 'pack', '--pack-destination', destination);
  return join(destination, output.trim().split('\n').at(-1) ?? '');
}

/** Copies the checkout's files, with uncommitted changes. @param pathspecs as `git ls-files` takes them. */
export async function copyCheckout(folder: string, ...pathspecs: string[]): Promise<void> {
  const listed = await runIn(
    ROOT,
    'git',
    'ls-files',
    '-z',
    '-co',
    '--exclude-standard',
    ...pathspecs,
  );
  for (const file of listed.split('\0')) {
    // git also lists a deleted file until the deletion is staged.
    if (file === '' || !existsSync(join(ROOT, file))) continue;
    await cp(join(ROOT, file), join(folder, file));
  }
}

/** Commits such a copy to a new repository. @returns its `git+file://` URL. */
export async function commitCheckout(repository: string): Promise<string> {
  await copyCheckout(repository);
  const git = (...args: string[]): Promise<string> =>
    runIn(repository, 'git', '-c', 'user.name=t', '-c', 'user.email=t@localhost', ...args);
  await git('init', '--quiet');
  await git('add', '--all');
  await git('commit', '--quiet', '--message', 'All');
  return `git+${pathToFileURL(repository).href}`;
}

/** Runs publint and arethetypeswrong. @throws Error with the report of one that finds a problem. */
export async function lintTarball(tarball: string, profile = 'esm-only'): Promise<void> {
  const tool = (name: string): string => join(ROOT, 'node_modules/.bin', name);
  await Promise.all([
    runIn(ROOT, tool('publint'), 'run', '--strict', tarball),
    runIn(ROOT, tool('attw'), tarball, '--no-definitely-typed', '--profile', profile),
  ]);
}
