import { BUNDLES } from '../../scripts/workflow-bundle.js';
import type { BundleName } from '../../scripts/workflow-bundle.js';
import { built, watchedBuild } from './build.js';

export type { BundleName };

/** The product's workflows as its workers load them. */
export async function workflowBundle(
  name: BundleName = 'untraced',
): Promise<{ readonly codePath: string }> {
  if (name === 'traced' || watchedBuild === undefined) await built();
  return { codePath: BUNDLES[name].path };
}
