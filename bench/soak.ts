/**
 * `npm run bench -- soak`: checks that memory and speed stay stable under a sustained mix of orders,
 * sold-out orders and replays. It runs for 30 minutes, or for `--minutes N`.
 */
import { Command } from 'commander';
import { atLeast } from '../test/support/number-option.ts';
import { Ledgers } from './ledgers.ts';
import { aFailingOrder, anOrder, drive, formatSpeed, ratios, speedOf, WARM_UP } from './load.ts';
import type { OrderRequest, Speed } from './load.ts';
import { median } from './median.ts';
import { say, signal } from './session.ts';
import { startOurs } from './systems/ours.ts';
import { withSystem } from './systems/system.ts';
import { usageOf } from './usage.ts';

/**
 * Two minutes per third. The last third is compared with the middle one, because caches fill in the
 * first.
 */
const LEAST_MINUTES = 6;

const { minutes } = new Command('npm run bench -- soak')
  .description('Checks that memory and speed stay stable under sustained load.')
  .option('--minutes <number>', 'how long', atLeast(LEAST_MINUTES), 30)
  .parse()
  .opts<{ readonly minutes: number }>();

const IN_FLIGHT = 8;

interface Minute extends Speed {
  /** API, worker, services and launcher. */
  readonly nodeMb: number;
  /** Temporal and Postgres. */
  readonly serversMb: number;
}

/** Of every ten requests, one is sold out and two repeat one of the last hundred orders. */
function mixed(): () => OrderRequest {
  const recent: OrderRequest[] = [];
  let turn = 0;
  return () => {
    turn += 1;
    if (turn % 10 === 0) return aFailingOrder();
    const [old] = recent;
    if (turn % 5 === 2 && old !== undefined) return old;
    const order = anOrder();
    recent.push(order);
    if (recent.length > 100) recent.shift();
    return order;
  };
}

await withSystem(
  (context) => startOurs(context),
  { say, signal },
  async (system) => {
    const ledgers = new Ledgers(system);
    ledgers.expect(await drive(system, { ...WARM_UP, signal }));
    const next = mixed();
    const measured: Minute[] = [];
    while (measured.length < minutes) {
      const load = await drive(system, { inFlight: IN_FLIGHT, seconds: 60, next, signal });
      ledgers.expect({ responses: load.responses.filter(({ replayed }) => !replayed) });
      const { memoryMb, nodeMemoryMb: nodeMb } = await usageOf(system.pids);
      const minute = { ...speedOf(load), nodeMb, serversMb: memoryMb - nodeMb };
      measured.push(minute);
      say(`minute ${measured.length} of ${minutes}: ${withMemory(minute)}`);
    }
    await ledgers.check();
    const third = Math.floor(minutes / 3);
    const middle = medians(measured.slice(-2 * third, -third));
    const last = medians(measured.slice(-third));
    say(`middle third: ${withMemory(middle)}`);
    say(`last third: ${withMemory(last)}`);
    say(`  to the middle third: ${ratios(last, middle)}`);
  },
);

function medians(some: readonly Minute[]): Minute {
  const of = (name: keyof Minute): number => median(some.map((minute) => minute[name]));
  return {
    p50Ms: of('p50Ms'),
    p99Ms: of('p99Ms'),
    perSecond: of('perSecond'),
    nodeMb: of('nodeMb'),
    serversMb: of('serversMb'),
  };
}

function withMemory(minute: Minute): string {
  const { nodeMb, serversMb } = minute;
  return `${formatSpeed(minute)}, Node ${nodeMb.toFixed(0)} MB, servers ${serversMb.toFixed(0)} MB`;
}
