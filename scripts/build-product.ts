import { pathToFileURL } from 'node:url';
import { sourceDigest, STAMP } from '../bin/checkout.js';
import { writeAdapterTypes } from './adapter-types.js';
import { compile } from './compile.js';
import { bundleConsole } from './console-bundle.js';
import { writeEntryPoints } from './entry-points.js';
import { removeStaleOutput } from './stale-output.js';
import { bundleWorkflows } from './workflow-bundle.js';
import type { BundleName } from './workflow-bundle.js';
import { writeIfChanged } from './write-if-changed.js';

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
