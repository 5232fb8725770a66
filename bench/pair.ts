/**
 * `npm run bench:pair -- <folder>`: this checkout against another, both running, in short turns. A machine's speed
 * changes by more within a minute than most changes bring; from one turn to the next it hardly does.
 */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Command } from 'commander';
import { atLeast } from '../test/support/number-option.js';
import { anOrder, drive, percentile, speedOf, WARM_UP } from './load.js';
import { median } from './results.js';
import { say, signal } from './session.js';
import { startOurs } from './systems/ours.js';
import { ROOT, withSystem } from './systems/system.js';
import type { System } from './systems/system.js';
import { usageOf } from './usage.js';

const IN_FLIGHT = [1, 8];

/** Two rounds of Temporal's lists, which are written each second. */
const TURN_SECONDS = 2;

/** Until the last of them is written: that is this turn's CPU, and must not slow the next. */
const REST_MS = 1_200;

const program = new Command('npm run bench:pair --')
  .description('Divides what this checkout takes by what another does, turn by turn.')
  .argument('<folder>', 'another checkout, installed and built')
  .option('--turns <number>', 'of each, with 1 and with 8 in flight', atLeast(1), 12)
  .parse();
const { turns } = program.opts<{ readonly turns: number }>();
const folder = resolve(program.args[0] ?? '');
if (!existsSync(join(folder, 'dist/workflow-bundle.js'))) {
  program.error(`${folder} has no build. Run there: npm ci && npm run build`);
}

await withCheckout(ROOT, (here) =>
  withCheckout(folder, async (there) => {
    for (const inFlight of IN_FLIGHT) await compare(here, there, inFlight);
  }),
);

function withCheckout(checkout: string, use: (system: System) => Promise<void>): Promise<void> {
  say(`starting and warming up ${checkout} …`);
  return withSystem(
    (ground) => startOurs(ground, {}, checkout),
    { say, signal },
    async (system) => {
      await drive(system, { ...WARM_UP, signal });
      await sleep(REST_MS);
      await use(system);
    },
  );
}

async function compare(here: System, there: System, inFlight: number): Promise<void> {
  say(`${inFlight} in flight, ${turns} turns each: here ÷ there, and the middle half of the turns`);
  const pairs = [];
  for (let n = 0; n < turns; n += 1) {
    // Neither is always the first.
    pairs.push(
      n % 2 === 0
        ? { here: await turn(here, inFlight), there: await turn(there, inFlight) }
        : { there: await turn(there, inFlight), here: await turn(here, inFlight) },
    );
  }
  for (const name of ['p50Ms', 'p99Ms', 'perSecond', 'cpuMs'] as const) {
    const ratios = pairs.map((pair) => pair.here[name] / pair.there[name]);
    const half = [0.25, 0.75].map((part) => percentile(ratios, part).toFixed(2)).join('–');
    const own = median(pairs.map((pair) => pair.here[name])).toFixed(1);
    say(`  ${name} × ${median(ratios).toFixed(2)} (${half}); here ${own}`);
  }
}

async function turn(system: System, inFlight: number) {
  const before = await usageOf(system.pids);
  const driven = await drive(system, { inFlight, seconds: TURN_SECONDS, next: anOrder, signal });
  await sleep(REST_MS);
  const cpuMs = ((await usageOf(system.pids)).cpuMs - before.cpuMs) / driven.answers.length;
  return { ...speedOf(driven), cpuMs };
}
