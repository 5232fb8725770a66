import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { chmod, mkdir, readFile, writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { Command, Option } from 'commander';
import { cleanUpAtExit, temporaryFolder } from '../test/support/cleanup.ts';
import { copyProduct, withMutant } from './mutants/copy.ts';
import { judgeByHammer, judgeByTests, passingTests } from './mutants/judges.ts';
import type { Mutant } from './mutants/mutant.ts';
import { MUTANTS } from './mutants/mutants.ts';
import { resultsPage, textOf } from './mutants/results-page.ts';
import type { Verdict, Verdicts } from './mutants/results-page.ts';

interface Options {
  readonly only: readonly string[];
  readonly judge?: 'hammer' | 'tests';
  readonly seed: string;
  readonly verdicts: string;
}

/**
 * `npm run hammer -- mutants`: plants each bug of the list into a copy of the product, lets the hammer or tests judge it, and
 * writes the results to hammer/mutants.md. A bug that survives means that its judge is too weak.
 *
 * Exit codes: 0 all were caught; 1 one survived; 2 one could not be planted, built or judged.
 */
const values = new Command('npm run hammer -- mutants')
  .description('Plants one bug after another into a copy of the product. Each must be caught.')
  .option('--only <text...>', 'those whose name contains one of these', [])
  .addOption(new Option('--judge <kind>', 'those with this judge').choices(['hammer', 'tests']))
  .option('--seed <text>', 'of the first run of the hammer', '1')
  // The table has all known verdicts, so that it can be made in parts.
  .option('--verdicts <file>', 'where verdicts are kept', '.hammer/mutants.json')
  .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : 2))
  .parse()
  .opts<Options>();

const ROOT = join(import.meta.dirname, '..');
const RESULTS = join(ROOT, 'hammer/mutants.md');

const begunMs = performance.now();
const say = (line: string): void =>
  void process.stdout.write(
    `--- ${((performance.now() - begunMs) / 1_000).toFixed()} s: ${line}\n`,
  );

cleanUpAtExit('runner');
const folder = temporaryFolder('mutant');
try {
  process.exitCode = await tryAll(MUTANTS.filter(isSelected));
} catch (error) {
  say((error as Error).message);
  process.exitCode = 2;
}

function isSelected(mutant: Mutant): boolean {
  const { only, judge } = values;
  const isNamed = only.length === 0 || only.some((text) => mutant.name.includes(text));
  return isNamed && (judge === undefined || 'tests' in mutant === (judge === 'tests'));
}

/** @returns the exit code. */
async function tryAll(mutants: readonly Mutant[]): Promise<number> {
  if (mutants.length === 0) throw new Error('No mutant matches.');
  // If root runs this, Postgres runs as another user, who must reach its programs.
  await chmod(folder, 0o755);
  await copyProduct(ROOT, folder);
  const judges = mutants.filter((mutant) => 'tests' in mutant).map(({ tests }) => tests);
  const passing = new Map<string, readonly string[]>();
  for (const key of new Set(judges.map(({ files }) => files.join()))) {
    const ofFiles = judges.filter(({ files }) => files.join() === key);
    passing.set(key, await passingTests(ofFiles, folder));
  }
  const results: Verdict['result'][] = [];
  for (const mutant of mutants) {
    say(`trying "${mutant.name}"`);
    const verdict = await tryMutant(mutant, passing);
    say(`"${mutant.name}" ${textOf(verdict)}`);
    results.push(verdict.result);
    await record(mutant, verdict);
  }
  const caught = results.filter((result) => result === 'caught').length;
  say(`${caught} of ${results.length} mutants caught`);
  if (results.includes('could not be tried')) return 2;
  return caught === results.length ? 0 : 1;
}

async function tryMutant(
  mutant: Mutant,
  passing: ReadonlyMap<string, readonly string[]>,
): Promise<Verdict> {
  try {
    const by = await withMutant(mutant, folder, () =>
      'tests' in mutant
        ? judgeByTests(mutant.tests, folder, passing.get(mutant.tests.files.join()) ?? [])
        : judgeByHammer(mutant, folder, values.seed),
    );
    return by === undefined ? { result: 'survived' } : { result: 'caught', by };
  } catch (error) {
    say((error as Error).message);
    return { result: 'could not be tried' };
  }
}

async function record({ name }: Mutant, verdict: Verdict): Promise<void> {
  const file = resolve(values.verdicts);
  const known = existsSync(file) ? (JSON.parse(await readFile(file, 'utf8')) as object) : {};
  const all: Verdicts = { ...known, [name]: verdict };
  await mkdir(dirname(file), { recursive: true });
  await writeFile(file, JSON.stringify(all, null, 2));
  const earlierPage = existsSync(RESULTS) ? await readFile(RESULTS, 'utf8') : '';
  await writeFile(RESULTS, resultsPage(MUTANTS, all, earlierPage));
  await promisify(execFile)('npx', ['prettier', '--write', RESULTS], { cwd: ROOT });
}
