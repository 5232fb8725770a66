import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { execute } from './process.ts';

/** Three attempts of half a minute fit into the test's timeout of three minutes. */
const MAX_DOWNLOADS = 3;

/**
 * Resolves the jars that a `pom.xml` pins. Maven caches them.
 *
 * @param folder where the list may be written.
 */
export async function classPathOf(pom: string, folder: string): Promise<string> {
  const file = join(folder, 'class-path');
  const goal = ['dependency:build-classpath', `-Dmdep.outputFile=${file}`];
  await download(['--batch-mode', '--quiet', '--file', pom, ...goal]);
  return (await readFile(file, 'utf8')).trim();
}

/** Resumes after a failed download. There are hundreds of files, and Maven stops at the first failure. */
async function download(args: readonly string[]): Promise<void> {
  for (let tries = 1; ; tries += 1) {
    try {
      await execute('mvn', args);
      return;
    } catch (error) {
      if (tries === MAX_DOWNLOADS) throw error;
    }
  }
}
