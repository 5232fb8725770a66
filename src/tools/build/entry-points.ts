import { writeIfChanged } from './write-if-changed.js';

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
    await writeIfChanged(new URL(`../../${path}`, import.meta.url), `import '${target}';\n`);
  }
}
