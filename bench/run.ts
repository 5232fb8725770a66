/** `npm run bench`: ours and what people would pick instead, side by side. See docs/performance.md. */
import { execFileSync } from 'node:child_process';
import { statfsSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative, resolve } from 'node:path';
import { Command } from 'commander';
import { atLeast } from '../test/support/number-option.js';
import { measureFloor, measureLimits } from './limits.js';
import { describeMachine } from './machine.js';
import { compareWithStored, RESULTS, summarize, writeResults } from './results.js';
import type { Limit, Round } from './results.js';
import { writeReport } from './report.js';
import { FULL, measure, QUICK } from './scenarios.js';
import { say, signal } from './session.js';
import { startOurs, startOursOnPostgres } from './systems/ours.js';
import { startDbos, startRestate, startSamples } from './systems/peers.js';
import { ROOT, SYSTEM_NAMES, withSystem } from './systems/system.js';
import type { StartSystem, SystemName } from './systems/system.js';

interface Options {
  readonly quick: boolean;
  readonly report: boolean;
  readonly rounds?: number;
  readonly seconds: number;
  readonly only?: string;
  readonly out?: string;
}

const values = new Command('npm run bench --')
  .description('Measures ours beside Temporal as in its samples, DBOS and Restate.')
  .option('--quick', 'ours only, in less than two minutes, against the stored results', false)
  .option(
    '--report',
    'no run: docs/performance.md and its chart anew from the stored results',
    false,
  )
  .option('--rounds <number>', 'how often each is measured: 3 times, once with --quick', atLeast(1))
  .option('--seconds <number>', 'how long each phase takes', atLeast(1), 8)
  .option('--only <names>', `some of ${SYSTEM_NAMES.join()}`)
  .option('--out <file>', 'instead of bench/results/latest.json; needed where not all are measured')
  .parse()
  .opts<Options>();

const STARTS: Readonly<Record<SystemName, StartSystem>> = {
  ours: (ground) => startOurs(ground),
  'ours-postgres': startOursOnPostgres,
  samples: startSamples,
  dbos: startDbos,
  restate: startRestate,
};

/** Results of a run in which a system has none. */
const PARTIAL = join(ROOT, 'bench/results/partial.json');

/** As `statfs` has it: there every write is free. */
const TMPFS = 0x01021994;

const MAY_MISS = { throwIfNoEntry: false } as const;

if (values.report) {
  await writeReport();
} else {
  try {
    await run();
  } catch (error) {
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
    process.exitCode = 1;
  }
}

async function run(): Promise<void> {
  const only = (values.only ?? (values.quick ? 'ours' : SYSTEM_NAMES.join())).split(',');
  const systems = SYSTEM_NAMES.filter((name) => only.includes(name));
  if (systems.length < only.length) throw new Error(`--only takes ${SYSTEM_NAMES.join(', ')}.`);
  const isWhole = systems.length === SYSTEM_NAMES.length;
  if (!values.quick && !isWhole && values.out === undefined) {
    throw new Error('The stored results have all systems. Name another file by --out.');
  }
  if (statfsSync(tmpdir()).type === TMPFS) {
    throw new Error(`${tmpdir()} is in memory. Set TMPDIR to a folder on a disk.`);
  }
  const rounds = values.rounds ?? (values.quick ? 1 : 3);
  if (systems.some((name) => !name.startsWith('ours'))) installPeers();
  say('building …');
  npm('run', '--silent', 'build');
  const results: Round[] = [];
  const failures: string[] = [];
  const limits: Limit[] = [];
  for (let round = 1; round <= rounds; round += 1) {
    // Each round begins with another system: whatever the machine does now and then hits none of them always.
    for (let turn = 0; turn < systems.length; turn += 1) {
      const system = systems[(turn + round - 1) % systems.length];
      if (system === undefined) continue;
      say(`round ${round} of ${rounds}: ${system}`);
      try {
        const measures = await withSystem(STARTS[system], { say, signal }, (running) =>
          measure(running, {
            phases: values.quick ? QUICK : FULL,
            seconds: values.seconds,
            say,
            signal,
          }),
        );
        results.push({ system, round, measures });
      } catch (error) {
        signal.throwIfAborted();
        const what = `${system}, round ${round}: ${error instanceof Error ? error.message : String(error)}`;
        failures.push(what);
        say(what);
      }
    }
    if (values.quick) continue;
    limits.push(...(await measureFloor({ round, say, signal }, values.seconds)));
    limits.push(...(await measureLimits({ round, say, signal })));
  }
  if (values.quick) {
    for (const line of await compareWithStored(summarize(results))) say(line);
  } else {
    const wanted = resolve(ROOT, values.out ?? RESULTS);
    const isMissing = systems.some((name) => results.every(({ system }) => system !== name));
    // A system that never came through is no reason to forget what it did the last time.
    const path = isMissing && wanted === RESULTS ? PARTIAL : wanted;
    await writeResults(path, {
      meta: {
        ...(await describeMachine()),
        rounds,
        secondsPerPhase: values.seconds,
        failures,
        limits,
      },
      rows: summarize(results),
    });
    say(`written: ${relative(ROOT, path)}`);
    if (path === RESULTS) await writeReport();
  }
  if (failures.length > 0) process.exitCode = 1;
}

/** The peers' packages are apart from the product's. */
function installPeers(): void {
  const installed = statSync(join(ROOT, 'bench/node_modules/.package-lock.json'), MAY_MISS);
  const wanted = statSync(join(ROOT, 'bench/package-lock.json'));
  if (installed !== undefined && installed.mtimeMs >= wanted.mtimeMs) return;
  say('installing the peers …');
  // None of them needs a script; one of them phones home with its own.
  npm('ci', '--prefix', 'bench', '--ignore-scripts', '--no-audit', '--no-fund');
}

function npm(...args: string[]): void {
  execFileSync('npm', args, { cwd: ROOT, stdio: ['ignore', 'ignore', 'inherit'] });
}
