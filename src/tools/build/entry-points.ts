import { mkdir, readFile, writeFile } from 'node:fs/promises';

/** Paths under `dist/` that deployments use, and the module that each forwards to. */
export const ENTRY_POINTS: Readonly<Record<string, string>> = {
  'app.js': './app/main.js',
  'worker.js': './worker/main.js',
  'cli/main.js': '../tools/cli/main.js',
  'clients/main.js': '../tools/clients/main.js',
  'conformance/main.js': '../tools/conformance/main.js',
  'demo/main.js': '../tools/demo/main.js',
  'embedded/start.js': '../tools/embedded/start.js',
  'postgres/run-migrations.js': '../tools/migrate/main.js',
};

export async function writeEntryPoints(): Promise<void> {
  for (const [path, target] of Object.entries(ENTRY_POINTS)) {
    const file = new URL(`../../${path}`, import.meta.url);
    const code = `import '${target}';\n`;
    // Another process may be loading the file.
    if ((await readFile(file, 'utf8').catch(() => '')) === code) continue;
    await mkdir(new URL('.', file), { recursive: true });
    await writeFile(file, code);
  }
}
