import { spawn } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { createInterface } from 'node:readline';
import pLimit from 'p-limit';
import { cleanUpAtExit } from './support/cleanup.ts';
import { groupsOf, runsAlone } from './suites.ts';
import { built, MOCHA, ROOT } from './support/build.ts';
import { startProcess } from './support/process.ts';
import { temporalCli } from './support/temporal-cli.ts';

interface Result {
  readonly passing: number;
  readonly failing: number;
  readonly failures: string;
}

/** Twice the cores, because a group spends about half of its time waiting. */
const JOBS = Number(process.env['TEST_JOBS'] || availableParallelism() * 2);
if (!Number.isInteger(JOBS) || JOBS < 1) throw new Error('TEST_JOBS must be a positive integer.');

/** Builds the product and runs one suite of `suites.ts`. With options, such as `--grep`, the suite runs in one process. */
export async function runSuite(suite: string, options: readonly string[]): Promise<void> {
  cleanUpAtExit('runner');
  const groups = groupsOf(suite);
  const total = groups.flat().length;
  const env: NodeJS.ProcessEnv = {
    ...(suite === 'integration' && { TEST_RELEASES: 'last' }),
    ...(suite === 'release' && { MONEY_RUNS: '40000' }),
    ...process.env,
  };
  // The containers have their own build and their own Temporal.
  if (suite !== 'containers') {
    print(`Building, then running ${total} test files …`);
    // Once for all groups.
    await Promise.all([built(), temporalCli()]);
    env['TESTS_BUILT'] = ROOT;
  }

  if (options.length > 0 || groups.length === 1) {
    const args = [MOCHA, ...groups.flat(), ...options];
    const mocha = spawn(process.execPath, args, { env, stdio: 'inherit' });
    mocha.once('exit', (exitCode) => (process.exitCode = exitCode ?? 1));
    return;
  }
  let finished = 0;
  const run = (files: readonly string[]): Promise<Result> =>
    runGroup(files, env, (line) => print(`[${(finished += 1)}/${total}] ${line}`));
  const results = await pLimit(JOBS).map(
    groups.filter((files) => !runsAlone(files)),
    run,
  );
  for (const files of groups.filter(runsAlone)) results.push(await run(files));
  const sum = (count: 'passing' | 'failing'): number =>
    results.reduce((all, result) => all + result[count], 0);
  print(`\n  ${sum('passing')} passing (${Math.round(process.uptime())}s)`);
  if (sum('failing') > 0) {
    print(`  ${sum('failing')} failing\n${results.map(({ failures }) => failures).join('')}`);
    process.exitCode = 1;
  }
}

/** Runs a group, and prints its progress. Its log shows only after a failure. A crash counts as one failure. */
async function runGroup(
  files: readonly string[],
  env: NodeJS.ProcessEnv,
  onFile: (line: string) => void,
): Promise<Result> {
  const label = `The group of ${files[0] ?? ''}`;
  const args = [MOCHA, '--no-color', '--reporter', './test/support/progress-reporter.ts', ...files];
  const mocha = startProcess(process.execPath, args, { env });
  createInterface(mocha.child.stdout).on('line', (line) => {
    if (/^[✔✖] test\//.test(line)) onFile(line);
    else if (line.startsWith('✖ ')) print(line);
  });
  const exitCode = await mocha.exitCode;
  const summary = /^ {2}(\d+) passing .*\n(?: {2}(\d+) failing\n([^]*))?/m.exec(mocha.stdout());
  const [, passing = 0, failing = 0, failures = ''] = summary ?? [];
  const result = { passing: Number(passing), failing: Number(failing), failures };
  if (result.failing > 0) print(`${label} logged:\n${mocha.stderr().slice(-4_000)}`);
  if (result.failing > 0 || (exitCode === 0 && result.passing > 0)) return result;
  const crash = `\n${label} ended with ${exitCode ?? 'a signal'}:\n${mocha.output().slice(-4_000)}`;
  return { ...result, failing: 1, failures: crash };
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}
