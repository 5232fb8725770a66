import { writeIfChanged } from './write-if-changed.ts';

/** Paths under `dist/` that deployments run and that have no source file, and the code of each. */
export const ENTRY_POINTS: Readonly<Record<string, string>> = {
  'worker.js': "import './worker/main.js';",
  // The import is dynamic, because an old Node would fail to link it before the check runs.
  'postgres/run-migrations.js':
    "import '../check-node.js';\nconst { runCli } = await import('../cli/process.js');\nawait runCli(['migrate']);",
};

export async function writeEntryPoints(): Promise<void> {
  for (const [path, code] of Object.entries(ENTRY_POINTS)) {
    await writeIfChanged(new URL(`../dist/${path}`, import.meta.url), `${code}\n`);
  }
}
