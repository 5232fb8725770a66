import { writeIfChanged } from './write-if-changed.js';

/** The import is dynamic, because an old Node would fail to link it before the check runs. */
const entryPoint = (args: string): string =>
  `import '../check-node.js';\nconst { runCli } = await import('../cli/process.js');\nawait runCli([${args}]);`;

const runCommand = (name: string): string => entryPoint(`'${name}', ...process.argv.slice(2)`);

/** Released paths under `dist/` that have no source file, and the code of each. */
export const ENTRY_POINTS: Readonly<Record<string, string>> = {
  'worker.js': "import './worker/main.js';",
  'clients/main.js': runCommand('clients'),
  'conformance/main.js': runCommand('conformance'),
  'demo/main.js': runCommand('demo'),
  'embedded/start.js': "import '../check-node.js';\nawait import('../launcher/start.js');",
  // It was released as a script that ignores its arguments.
  'postgres/run-migrations.js': entryPoint("'migrate'"),
};

export async function writeEntryPoints(): Promise<void> {
  for (const [path, code] of Object.entries(ENTRY_POINTS)) {
    await writeIfChanged(new URL(`../dist/${path}`, import.meta.url), `${code}\n`);
  }
}
