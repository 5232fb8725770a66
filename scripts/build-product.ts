import { pathToFileURL } from 'node:url';
import { sourceDigest, STAMP } from '../bin/checkout.js';
import { writeAdapterTypes } from './adapter-types.ts';
import { compile } from './compile.ts';
import { bundleConsole } from './console-bundle.ts';
import { writeEntryPoints } from './entry-points.ts';
import { removeStaleOutput } from './stale-output.ts';
import { bundleWorkflows } from './workflow-bundle.ts';
import type { BundleName } from './workflow-bundle.ts';
import { writeIfChanged } from './write-if-changed.ts';

/** Builds `dist`. Each step leaves current files alone. @param bundles default: all. */
export async function buildProduct(bundles?: readonly BundleName[]): Promise<void> {
  // The digest comes first, so that an edit during the build makes the build old.
  const digest = sourceDigest();
  await bundleConsole();
  await compile();
  await removeStaleOutput();
  await writeEntryPoints();
  await writeAdapterTypes();
  await bundleWorkflows(bundles);
  await writeIfChanged(pathToFileURL(STAMP), digest);
}
