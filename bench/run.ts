/** `npm run bench`: compares Order Saga with its alternatives. See bench/README.md. */
import { execFileSync } from 'node:child_process';
import { existsSync, statfsSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { Command, Option } from 'commander';
import { atLeast } from '../test/support/number-option.ts';
import { chooseLayouts, runBursts } from './burst/run.ts';
import { chooseScenarios, runLimits } from './limit/run.ts';
import { describeMachine, nodeWarning } from './machine.ts';
import { measureSystem } from './measure-system.ts';
import { wholeNumbers } from './options.ts';
import { nameOf, summaryOf } from './phase.ts';
import { writeReport } from './report/page.ts';
import { figure, isPhase, readResults, RESULTS, writeResults } from './results.ts';
import type { Failure, Results, Row } from './results.ts';
import { say, signal } from './session.ts';
import { CONTENDERS, QUICK, SYSTEM_NAMES } from './systems/catalog.ts';
import type { Contender, SystemName } from './systems/catalog.ts';
import { ROOT } from './systems/system.ts';

interface Options {
  readonly quick: boolean;
  readonly report: boolean;
  readonly rounds: number;
  readonly seconds: number;
  readonly warmUp: number;
  readonly burst?: readonly number[];
  readonly limit?: true;
  readonly only?: string;
  readonly out?: string;
}

const options = new Command('npm run bench --')
  .description(
    'Measures both step modes beside bare workflows, the Temporal samples, DBOS and Restate.',
  )
  .option('--quick', 'three phases of ours, as ratios to the stored results', false)
  .option(
    '--report',
    'only write docs/performance.md and bench/README.md from the stored results',
    false,
  )
  .option('--rounds <number>', 'how often each system is measured', atLeast(1), 1)
  .option('--seconds <number>', 'shortest steady state of a phase', atLeast(1), 5)
  .option('--warm-up <seconds>', 'longest warm-up of a system', atLeast(1), 10)
  .option('--only <names>', `some of ${SYSTEM_NAMES.join()}`)
  .option('--out <file>', 'instead of bench/results/latest.json; required with --only')
  .addOption(
    new Option(
      '--burst [sizes]',
      'many orders at once; --only then takes one-process,two-workers,capped',
    )
      .preset('1500')
      .argParser(wholeNumbers(1))
      .conflicts(['quick', 'report', 'rounds', 'seconds', 'warmUp', 'out']),
  )
  .addOption(
    new Option('--limit', 'a sale against a rate limit; --only then takes its scenarios').conflicts(
      ['burst', 'quick', 'report', 'rounds', 'seconds', 'warmUp', 'out'],
    ),
  )
  .parse()
  .opts<Options>();

/** The `statfs` type of tmpfs, where disk writes would cost nothing. */
const TMPFS = 0x01021994;

const MAY_MISS = { throwIfNoEntry: false } as const;

const path = resolve(ROOT, options.out ?? RESULTS);

try {
  if (options.report) await writeReport(await readResults(path));
  else if (options.burst) await burst(options.burst);
  else if (options.limit) await limit();
  else await run();
} catch (error) {
  process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
  process.exitCode = 1;
}

function prepare(): void {
  nodeWarning().forEach(say);
  if (statfsSync(tmpdir()).type === TMPFS) {
    throw new Error(`${tmpdir()} is in memory. Set TMPDIR to a folder on a disk.`);
  }
  say('building …');
  npm('run', '--silent', 'build');
}

async function burst(sizes: readonly number[]): Promise<void> {
  const layouts = chooseLayouts(options.only);
  prepare();
  await runBursts(layouts, sizes);
}

async function limit(): Promise<void> {
  const scenarios = chooseScenarios(options.only);
  prepare();
  if (scenarios.some((name) => /^(?:dbos|restate)/.test(name))) installPeers();
  await runLimits(scenarios);
}

async function run(): Promise<void> {
  const systems = chooseSystems();
  prepare();
  if (systems.some(([name]) => name === 'dbos' || name === 'restate')) installPeers();
  const isSaved = !options.quick || options.out !== undefined;
  const results = await measureAll(
    systems,
    isSaved ? (some) => writeResults(path, some) : () => Promise.resolve(),
  );
  nodeWarning().forEach(say);
  if (isSaved) say(`written: ${path}`);
  if (options.quick) await compareWithStored(results.rows);
  else if (path === RESULTS) await writeReport(results);
  if (results.failures.length > 0) {
    throw new Error(
      `Failed: ${[...new Set(results.failures.map(({ system }) => system))].join(', ')}.`,
    );
  }
}

function chooseSystems(): readonly (readonly [SystemName, Contender])[] {
  const only: readonly string[] =
    options.only?.split(',') ?? (options.quick ? ['ours'] : SYSTEM_NAMES);
  if (!only.every((name) => SYSTEM_NAMES.some((known) => known === name))) {
    throw new Error(`--only takes ${SYSTEM_NAMES.join(', ')}.`);
  }
  const names = SYSTEM_NAMES.filter((name) => only.includes(name));
  if (!options.quick && options.out === undefined && names.length < SYSTEM_NAMES.length) {
    throw new Error('The stored results have all systems. Name another file by --out.');
  }
  return names.map((name) => {
    const contender = CONTENDERS[name];
    const phases = contender.phases.filter(
      (phase) => !options.quick || QUICK.some((one) => isPhase(one, phase)),
    );
    return [name, { ...contender, phases }];
  });
}

/** @param save is called after every phase. */
async function measureAll(
  systems: readonly (readonly [SystemName, Contender])[],
  save: (results: Results) => Promise<void>,
): Promise<Results> {
  const { rounds, seconds, warmUp } = options;
  const meta = {
    ...(await describeMachine()),
    rounds,
    secondsPerPhase: seconds,
    warmUpSeconds: warmUp,
  };
  const rows: Row[] = [];
  const failures: Failure[] = [];
  const results = (isComplete: boolean): Results => ({
    meta: { ...meta, isComplete },
    failures,
    rows,
  });
  for (let round = 1; round <= rounds; round += 1) {
    // Every other round runs backwards, so that a drift of the machine's speed favors no system.
    for (const [system, contender] of round % 2 === 1 ? systems : systems.toReversed()) {
      say(`round ${round} of ${rounds}: ${system}`);
      await measureSystem(contender, {
        seconds,
        warmUp,
        say,
        signal,
        onMeasure: (phase, measure) => {
          say(`  ${nameOf(phase)}: ${summaryOf(measure)}`);
          rows.push({ system, round, ...phase, ...measure });
          return save(results(false));
        },
        onFailure: (phases, message) => {
          say(`  FAILED (${phases.map(nameOf).join('; ')}): ${message}`);
          failures.push({ system, round, phases, message });
          return save(results(false));
        },
      });
    }
  }
  await save(results(true));
  return results(true);
}

async function compareWithStored(rows: readonly Row[]): Promise<void> {
  if (!existsSync(RESULTS)) {
    say('There are no stored results to compare with.');
    return;
  }
  const stored = await readResults(RESULTS);
  const { machine, commit, at } = stored.meta;
  say(`against the stored run of ${commit}, ${at}, on ${machine.cores} × ${machine.cpu}:`);
  for (const row of rows) {
    const changes = (['p50Ms', 'p99Ms', 'perSecond', 'cpuMs', 'writtenKb'] as const).flatMap(
      (name) => {
        const change =
          (row[name] ?? NaN) / figure(stored.rows, row.system, row, (before) => before[name]);
        return Number.isFinite(change) ? [`${name} × ${change.toFixed(2)}`] : [];
      },
    );
    say(`  ${row.system}, ${nameOf(row)}: ${changes.join(', ') || 'not stored'}`);
  }
}

/** The peers' packages are separate from the product's. Without them only DBOS and Restate fail. */
function installPeers(): void {
  const installed = statSync(join(ROOT, 'bench/node_modules/.package-lock.json'), MAY_MISS);
  const wanted = statSync(join(ROOT, 'bench/package-lock.json'));
  if (installed !== undefined && installed.mtimeMs >= wanted.mtimeMs) return;
  say('installing the peers …');
  try {
    // No package needs its install script, and one script sends telemetry.
    npm('ci', '--prefix', 'bench', '--ignore-scripts', '--no-audit', '--no-fund');
  } catch {
    say('The peers could not be installed.');
  }
}

function npm(...args: string[]): void {
  execFileSync('npm', args, { cwd: ROOT, stdio: ['ignore', 'ignore', 'inherit'] });
}
