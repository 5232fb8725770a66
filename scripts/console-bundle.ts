import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import { writeIfChanged } from './write-if-changed.ts';

const source = join(import.meta.dirname, '../src/console/');
const target = join(import.meta.dirname, '../dist/desk/');

/** Bundles the support console, so that the page needs nothing but this server. */
export async function bundleConsole(): Promise<void> {
  const { outputFiles } = await build({
    entryPoints: ['tsx', 'css'].map((end) => ({ in: `${source}console.${end}`, out: 'desk' })),
    outdir: target,
    write: false,
    bundle: true,
    format: 'esm',
    target: 'es2022',
    minify: true,
    // Relative paths of the sources would make the bytes depend on the checkout's location.
    legalComments: 'none',
    logLevel: 'warning',
  });
  for (const { path, text } of outputFiles) await writeIfChanged(pathToFileURL(path), text);
  for (const name of ['index.html', 'icon.svg']) {
    await writeIfChanged(
      pathToFileURL(`${target}${name}`),
      await readFile(`${source}${name}`, 'utf8'),
    );
  }
}
