/** A user's project on the packed library of one build. It borrows that build's dependencies, so npm installs nothing. */
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, realpath, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '../../support/build.js';
import { runIn } from '../../support/packages.js';

export interface LibraryProject {
  readonly folder: string;
  readonly remove: () => Promise<void>;
}

/** The folder of a program written against dd6131c. */
export const TRIPS = join(import.meta.dirname, 'trips');

/** @param root the folder of a build. The project has its `@order-saga/core` and its `order-saga`. */
export async function libraryProject(root: string): Promise<LibraryProject> {
  const parent = await realpath(await mkdtemp(join(tmpdir(), 'order-saga-library-')));
  const folder = join(parent, 'project');
  const core = join(folder, 'node_modules/@order-saga/core');
  await mkdir(core, { recursive: true });
  await symlink(join(root, 'node_modules'), join(parent, 'node_modules'));
  await symlink(root, join(folder, 'node_modules/order-saga'));
  await writeFile(join(folder, 'package.json'), '{ "type": "module" }\n');
  const tarball = await (root === ROOT ? pack(root, parent) : packOnce(root));
  await runIn(core, 'tar', '-xzf', tarball, '--strip-components=1');
  return { folder, remove: () => rm(parent, { recursive: true, force: true }) };
}

const pack = async (root: string, destination: string): Promise<string> =>
  (await runIn(root, 'npm', 'run', '--silent', 'pack:core', '--', destination)).trim();

/** A release's tarball is cached with its build. */
async function packOnce(root: string): Promise<string> {
  const cached = join(root, 'core.tgz');
  if (!existsSync(cached)) await rename(await pack(root, root), cached);
  return cached;
}
