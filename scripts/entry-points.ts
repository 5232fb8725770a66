import { writeIfChanged } from './write-if-changed.js';

/** Paths under `dist/` that deployments use, and the module that each forwards to. */
export const ENTRY_POINTS: Readonly<Record<string, string>> = {
  'worker.js': './worker/main.js',
  'clients/main.js': '../cli/clients/main.js',
  'conformance/main.js': '../cli/conformance/main.js',
  'demo/main.js': '../cli/demo/main.js',
  'embedded/start.js': '../launcher/start.js',
  'postgres/run-migrations.js': '../cli/migrate.js',
};

export async function writeEntryPoints(): Promise<void> {
  for (const [path, target] of Object.entries(ENTRY_POINTS)) {
    await writeIfChanged(new URL(`../dist/${path}`, import.meta.url), `import '${target}';\n`);
  }
}
