import { join } from 'node:path';
import { condaPrograms } from '../../support/conda.ts';
import type { Release } from './released-build.ts';

/** The Node on which a release makes its data. An older one comes from conda-forge. */
export async function nodeFor({ node: major }: Release): Promise<string> {
  if (major === undefined) return process.execPath;
  return join(await condaPrograms('nodejs', major), 'node');
}
