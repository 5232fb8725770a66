/**
 * `npm run bench:pair -- <folder>`: compares this checkout with another in short alternating turns.
 * A machine's speed drifts more within a minute than most code changes affect it, but hardly
 * between two turns.
 */
import { Command, InvalidArgumentError, Option } from 'commander';
import { atLeast } from '../test/support/number-option.ts';
import { drive, percentile, WARM_UP } from './load.ts';
import { nodeWarning } from './machine.ts';
import { wholeNumbers } from './options.ts';
import { measurePhase, nameOf, SCENARIOS, settle } from './phase.ts';
import type { Measure, Phase } from './phase.ts';
import { median } from './median.ts';
import { say, signal } from './session.ts';
import { SHOP_DELAY_MS } from './shop.ts';
import { builtCheckout, startOurs, startOursAtDistance } from './systems/ours.ts';
import { ROOT, withSystem } from './systems/system.ts';

type Settings = Readonly<Record<string, string>>;
type Turn = (phase: Phase) => Promise<Measure>;

interface Pair {
  readonly here: Measure;
  readonly there: Measure;
}

interface Options {
  readonly turns: number;
  readonly seconds: number;
  readonly warmUp: number;
  readonly scenario: Phase['scenario'];
  readonly delay?: readonly number[];
  readonly inFlight: readonly number[];
  readonly latency?: number;
  readonly here?: Settings;
  readonly there?: Settings;
}

const FIGURES: Readonly<Record<string, (measure: Measure) => number | undefined>> = {
  p50Ms: ({ p50Ms }) => p50Ms,
  p99Ms: ({ p99Ms }) => p99Ms,
  perSecond: ({ perSecond }) => perSecond,
  refundMs: ({ refundMs }) => refundMs?.p50,
  cpuMs: ({ cpuMs }) => cpuMs,
  '  API and worker': ({ cpuMsByPart }) => cpuMsByPart && cpuMsByPart.api + cpuMsByPart.worker,
  '  Temporal': ({ cpuMsByPart }) => cpuMsByPart?.temporal,
  '  Postgres': ({ cpuMsByPart }) => cpuMsByPart?.postgres,
  calls: ({ calls }) => calls,
  actions: ({ actions }) => actions,
  writtenKb: ({ writtenKb }) => writtenKb,
  memoryMb: ({ memoryMb }) => memoryMb,
};

const program = new Command('npm run bench:pair --')
  .description('Divides the figures of this checkout by those of another, turn by turn.')
  .argument('<folder>', 'another checkout, installed and built, or . for this one', builtCheckout)
  .option('--turns <number>', 'turns of each side per case', atLeast(1), 12)
  .option('--seconds <number>', 'steady state per turn', atLeast(1), 2)
  .option('--warm-up <seconds>', 'longest warm-up of each side', atLeast(1), 10)
  .addOption(new Option('--scenario <name>', 'what to send').choices(SCENARIOS).default('order'))
  .option(
    '--delay <list>',
    `payment delays in ms, such as 0,1500 (default: 0, or ${SHOP_DELAY_MS} for shop)`,
    wholeNumbers(0),
  )
  .option('--in-flight <list>', 'requests in flight', wholeNumbers(1), [1, 8])
  .option('--latency <ms>', 'added to each round trip to Temporal', atLeast(1))
  .option('--here <NAME=value>', 'a variable for this checkout; repeatable', addSetting)
  .option('--there <NAME=value>', 'a variable for the other one; repeatable', addSetting)
  .parse();
const options = program.opts<Options>();
const [folder] = program.processedArgs as [string];

const delays = options.delay ?? [options.scenario === 'shop' ? SHOP_DELAY_MS : 0];
const cases = delays.flatMap((delayMs) =>
  options.inFlight.map((inFlight) => ({
    phase: { scenario: options.scenario, delayMs, inFlight },
    pairs: [] as Pair[],
  })),
);

nodeWarning().forEach(say);
// The stack that starts first may have an advantage, so each does for half of the turns.
const firstHalf = Math.ceil(options.turns / 2);
await withCheckout(ROOT, options.here, (here) =>
  withCheckout(folder, options.there, (there) => takeTurns(here, there, firstHalf)),
);
if (options.turns > firstHalf) {
  await withCheckout(folder, options.there, (there) =>
    withCheckout(ROOT, options.here, (here) => takeTurns(here, there, options.turns)),
  );
}
for (const { phase, pairs } of cases) report(phase, pairs);

function addSetting(text: string, earlier: Settings | undefined): Settings {
  const [, name, value] = /^(\w+)=(.*)$/.exec(text) ?? [];
  if (name === undefined || value === undefined)
    throw new InvalidArgumentError('It must be NAME=value.');
  return { ...earlier, [name]: value };
}

function withCheckout(
  checkout: string,
  settings: Settings | undefined,
  use: (turn: Turn) => Promise<void>,
): Promise<void> {
  say(`starting and warming up ${checkout} …`);
  return withSystem(
    (context) =>
      options.latency === undefined
        ? startOurs(context, settings, checkout)
        : startOursAtDistance(context, options.latency, settings, checkout),
    { say, signal },
    async (system) => {
      const finished = await drive(system, { ...WARM_UP, seconds: options.warmUp, signal });
      await settle(system);
      const phaseOptions = { seconds: options.seconds, finished, signal };
      await use(async (phase) => (await measurePhase(system, phase, phaseOptions)).measure);
    },
  );
}

/** Measures until each case has `total` pairs. */
async function takeTurns(here: Turn, there: Turn, total: number): Promise<void> {
  for (const { phase, pairs } of cases) {
    while (pairs.length < total) {
      // Alternate which side goes first.
      pairs.push(
        pairs.length % 2 === 0
          ? { here: await here(phase), there: await there(phase) }
          : { there: await there(phase), here: await here(phase) },
      );
    }
  }
}

function report(phase: Phase, pairs: readonly Pair[]): void {
  say(
    `${nameOf(phase)}, ${options.turns} turns each: here ÷ there, and the middle half of the turns`,
  );
  for (const [name, read] of Object.entries(FIGURES)) {
    const ours = pairs.map((pair) => read(pair.here) ?? NaN);
    const theirs = pairs.map((pair) => read(pair.there) ?? NaN);
    const ratios = ours.map((value, n) => value / (theirs[n] ?? NaN));
    const half = [0.25, 0.75].map((part) => percentile(ratios, part).toFixed(2)).join('–');
    const ratio = ratios.every(Number.isFinite)
      ? ` × ${median(ratios).toFixed(2)} (${half});`
      : ':';
    say(`  ${name}${ratio} here ${median(ours).toFixed(2)}, there ${median(theirs).toFixed(2)}`);
  }
  for (const side of ['here', 'there'] as const) {
    const actions = Object.entries(pairs.at(-1)?.[side].actionsByType ?? {});
    const list = actions.map(([type, count]) => `${type} ${count.toFixed(2)}`).join(', ');
    say(`  actions ${side}, last turn: ${list || 'none'}`);
    const accepted = pairs.reduce((sum, pair) => sum + pair[side].accepted, 0);
    if (accepted > 0) say(`  ${accepted} requests ${side} got a 202 first`);
  }
}
