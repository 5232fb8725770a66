import { cp, mkdir, rm, symlink, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { ROOT } from './build.ts';
import { temporaryFolder } from './cleanup.ts';
import { runProcess } from './process.ts';

const CONFIGURATION = [
  'package.json',
  'oxlint.config.ts',
  'scripts/lint',
  'src/saga/entry-points.json',
];

interface Report {
  readonly diagnostics: readonly { filename: string; code: string; message: string }[];
  readonly number_of_files: number;
}

/**
 * Runs the project's linter once, in a copy of its configuration that has only these files.
 *
 * @returns the function that gives one rule's messages for one of the files.
 */
export async function lintPlanted(files: readonly (readonly [path: string, code: string])[]) {
  const cwd = temporaryFolder('lint');
  for (const path of CONFIGURATION)
    await cp(join(ROOT, path), join(cwd, path), { recursive: true });
  await symlink(join(ROOT, 'node_modules'), join(cwd, 'node_modules'));
  for (const [path, code] of files) {
    await mkdir(dirname(join(cwd, path)), { recursive: true });
    await writeFile(join(cwd, path), code);
  }
  const args = ['node_modules/oxlint/bin/oxlint', '--format=json', ...files.map(([path]) => path)];
  const { stdout, output } = await runProcess(process.execPath, args, { cwd });
  await rm(cwd, { recursive: true });
  const report = JSON.parse(stdout) as Report;
  if (report.number_of_files !== files.length) throw new Error(`A file was skipped:\n${output}`);
  return (file: string, rule: string): string[] =>
    report.diagnostics.flatMap(({ filename, code, message }) =>
      filename === file && code === rule ? message : [],
    );
}
