import { fileURLToPath } from 'node:url';
import { built } from './build.js';

/** The build's bundles, without and with tracing. */
const FILES = {
  untraced: 'workflow-bundle.js',
  traced: 'traced-workflow-bundle.js',
} as const;

export type BundleName = keyof typeof FILES;

/** The product's workflows as its workers load them. */
export async function workflowBundle(
  name: BundleName = 'untraced',
): Promise<{ readonly codePath: string }> {
  await built();
  return { codePath: fileURLToPath(new URL(`../../dist/${FILES[name]}`, import.meta.url)) };
}
