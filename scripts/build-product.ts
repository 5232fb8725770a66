import { writeAdapterTypes } from './adapter-types.js';
import { compile } from './compile.js';
import { bundleConsole } from './console-bundle.js';
import { writeEntryPoints } from './entry-points.js';
import { removeStaleOutput } from './stale-output.js';
import { bundleWorkflows } from './workflow-bundle.js';
import type { BundleName } from './workflow-bundle.js';

/** Builds `dist`. Each step leaves current files alone. @param bundles default: all. */
export async function buildProduct(bundles?: readonly BundleName[]): Promise<void> {
  await bundleConsole();
  await compile();
  await removeStaleOutput();
  await writeEntryPoints();
  await writeAdapterTypes();
  await bundleWorkflows(bundles);
}
