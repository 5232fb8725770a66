/**
 * `npm run bench -- scale`: runs one, two and three combined API and worker processes on one Temporal
 * server and one Postgres. It takes about four minutes. It also prints the busy cores, because the
 * machine limits the speedup.
 */
import { availableParallelism } from 'node:os';
import { anOrder, drive, formatSpeed, ratios, speedOf } from './load.ts';
import type { Speed, Target } from './load.ts';
import { say, signal } from './session.ts';
import { joinStack, startOurs } from './systems/ours.ts';
import type { Ours } from './systems/ours.ts';
import { withSystem } from './systems/system.ts';
import { usageOf } from './usage.ts';

const MOST_PROCESSES = 3;
const ROUNDS = 2;
/** Divisible by one, two and three. */
const IN_FLIGHT = 48;
const SECONDS = 15;
/** Lets V8 optimize each new process. */
const WARM_UP_SECONDS = 15;

/** Spreads the same total load over all processes. */
async function driveAll(targets: readonly Target[], seconds: number) {
  const each = { inFlight: IN_FLIGHT / targets.length, seconds, next: anOrder, signal };
  const load = await Promise.all(targets.map((target) => drive(target, each)));
  return {
    seconds: Math.max(...load.map((one) => one.seconds)),
    milliseconds: load.flatMap(({ milliseconds }) => milliseconds),
  };
}

async function measure(stack: Ours, count: number): Promise<Speed> {
  return withSystem(
    (context) =>
      Promise.all(Array.from({ length: count - 1 }, () => joinStack(context, stack, 'app'))),
    { say, signal },
    async (further) => {
      const targets = [stack, ...further];
      const pids = [...stack.pids, ...further.map(({ pid }) => pid)];
      await driveAll(targets, WARM_UP_SECONDS);
      const before = await usageOf(pids);
      const load = await driveAll(targets, SECONDS);
      const cores = ((await usageOf(pids)).cpuMs - before.cpuMs) / 1_000 / load.seconds;
      const speed = speedOf(load);
      say(
        `${count} × app: ${formatSpeed(speed)}, ${cores.toFixed(1)} of ${availableParallelism()} cores`,
      );
      return speed;
    },
  );
}

await withSystem(
  (context) => startOurs(context),
  { say, signal },
  async (stack) => {
    for (let round = 1; round <= ROUNDS; round += 1) {
      say(`round ${round} of ${ROUNDS}`);
      const alone = await measure(stack, 1);
      for (let count = 2; count <= MOST_PROCESSES; count += 1) {
        say(`  to one: ${ratios(await measure(stack, count), alone)}`);
      }
    }
  },
);
