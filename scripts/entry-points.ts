import { writeIfChanged } from './write-if-changed.js';

/** The import is dynamic, because an old Node would fail to link it before the check runs. */
const entryPoint = (args: string): string =>
  `import '../check-node.js';\nconst { runCli } = await import('../cli/process.js');\nawait runCli([${args}]);`;

const runCommand = (name: string): string => entryPoint(`'${name}', ...process.argv.slice(2)`);

/** Paths under `dist/` that 0.1.0 documented and that have no source file, and the code of each. */
export const ENTRY_POINTS: Readonly<Record<string, string>> = {
  'worker.js': "import './worker/main.js';",
  'clients/main.js': runCommand('clients'),
  'conformance/main.js': runCommand('conformance'),
  'demo/main.js': runCommand('demo'),
  'embedded/start.js': "import '../check-node.js';\nawait import('../launcher/start.js');",
  // In 0.1.0 it was a script that ignored its arguments.
  'postgres/run-migrations.js': entryPoint("'migrate'"),
};

export async function writeEntryPoints(): Promise<void> {
  for (const [path, code] of Object.entries(ENTRY_POINTS)) {
    await writeIfChanged(new URL(`../dist/${path}`, import.meta.url), `${code}\n`);
  }
}
