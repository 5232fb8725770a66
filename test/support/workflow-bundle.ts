import { BUNDLES } from '../../scripts/workflow-bundle.ts';
import type { BundleName } from '../../scripts/workflow-bundle.ts';
import { built, watchedBuild } from './build.ts';

export type { BundleName };

/** The product's workflows as its workers load them. */
export async function workflowBundle(
  name: BundleName = 'untraced',
): Promise<{ readonly codePath: string }> {
  if (name === 'traced' || watchedBuild === undefined) await built();
  return { codePath: BUNDLES[name].path };
}
