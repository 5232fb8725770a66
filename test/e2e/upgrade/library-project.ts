/** A user's project on the packed library of one build. It borrows that build's dependencies, so npm installs nothing. */
import { existsSync } from 'node:fs';
import { mkdir, rename, rm, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { temporaryFolder } from '../../support/cleanup.ts';
import { ROOT } from '../../support/build.ts';
import { packCurrent, packIn, runIn } from '../../support/packages.ts';
import type { PackageName } from '../../support/packages.ts';

export interface LibraryProject {
  readonly folder: string;
  readonly remove: () => Promise<void>;
}

/** The folder of a program written against dd6131c. */
export const TRIPS = join(import.meta.dirname, 'trips');

/** @param root the folder of a build. The project has its `@order-saga/core` and its `order-saga`. */
export async function libraryProject(root: string): Promise<LibraryProject> {
  const parent = temporaryFolder('library');
  const folder = join(parent, 'project');
  await addPackage(folder, root, 'core');
  await symlink(join(root, 'node_modules'), join(parent, 'node_modules'));
  await symlink(root, join(folder, 'node_modules/order-saga'));
  await writeFile(join(folder, 'package.json'), '{ "type": "module" }\n');
  return { folder, remove: () => rm(parent, { recursive: true, force: true }) };
}

/** Packs a package of a build, and unpacks it into a project's `node_modules`. @returns the package's folder. */
export async function addPackage(
  project: string,
  root: string,
  name: PackageName,
): Promise<string> {
  const folder = join(project, 'node_modules/@order-saga', name);
  await mkdir(folder, { recursive: true });
  const tarball = await (root === ROOT ? packCurrent(name, project) : packOnce(root, name));
  await runIn(folder, 'tar', '-xzf', tarball, '--strip-components=1');
  return folder;
}

/** A release's tarball is cached with its build. */
async function packOnce(root: string, name: PackageName): Promise<string> {
  const cached = join(root, `${name}.tgz`);
  if (!existsSync(cached)) await rename(await packIn(root, name, root), cached);
  return cached;
}
