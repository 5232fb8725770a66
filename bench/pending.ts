/**
 * `npm run bench:pending`: what pending payments cost. One stack grows through three counts. Placing 20,000 orders takes
 * about 35 minutes on 2 cores, and everything else about 15.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Command } from 'commander';
import { atLeast } from '../test/support/number-option.ts';
import { wholeNumbers } from './options.ts';
import { withShop } from './pending-shop.ts';
import { say, signal } from './session.ts';

const ABANDONED_SECONDS = 1_800;

/** The reconciler lists the last minute's new workflows. */
const SETTLE_MS = 80_000;

/** A payment that expires after this long takes the same actions as one that waits longer, apart from its polls. */
const SHORT_WAIT_SECONDS = 15;
const ABANDONED_ORDERS = 40;

const program = new Command('npm run bench:pending --')
  .description('Measures CPU, actions, latency, memory and recovery with many pending payments.')
  .option(
    '--counts <list>',
    'pending payments for CPU, for a lost notification, and for latency and repair',
    wholeNumbers(10),
    [1_000, 2_000, 20_000],
  )
  .option('--seconds <number>', 'how long CPU is measured; latency takes half', atLeast(2), 60)
  .parse();
const { counts, seconds } = program.opts<{
  readonly counts: readonly number[];
  readonly seconds: number;
}>();
if (counts.length !== 3) program.error('--counts needs three numbers, such as 100,150,200.');
const [few, more, most] = counts.toSorted((a, b) => a - b) as [number, number, number];

const ours = await withShop({}, async (shop) => {
  await shop.warmUp(seconds / 2);
  const idleMs = await shop.p50Ms(seconds / 2);
  say(`idle: p50 ${idleMs.toFixed(1)} ms`);

  const placingCpuMs = await shop.growTo(few);
  await sleep(SETTLE_MS, undefined, { signal });
  const waiting = await shop.watch(seconds);
  report(
    `${few} pending: ${waiting.cores.toFixed(3)} cores, worker ${waiting.memoryMb.toFixed(0)} MB; ` +
      `placing took ${(placingCpuMs / few).toFixed(0)} ms of CPU per order`,
  );

  await shop.growTo(more);
  report(`a lost notification among ${more} is noticed in ${await shop.loseNotifications()} s`, 60);

  await shop.growTo(most);
  await sleep(SETTLE_MS, undefined, { signal });
  const { cores, memoryMb } = await shop.watch(seconds / 2);
  const busyMs = await shop.p50Ms(seconds / 2);
  report(`p50 beside ${most}: ${busyMs.toFixed(1)} ms, ${ratio(busyMs, idleMs)} of idle`, 1.2);
  report(
    `worker memory with ${most}: ${memoryMb.toFixed(0)} MB, ${ratio(memoryMb, waiting.memoryMb)} of that with ${few}`,
  );
  report(`CPU for ${most} pending: ${cores.toFixed(3)} cores`);
  report(`a terminated order among ${most} is repaired in ${await shop.terminate()} s`, 120);
  return { ...waiting, busyMs };
});

const shortWait = { PAYMENT_ACTION_TIMEOUT_SECONDS: String(SHORT_WAIT_SECONDS) };
await withShop(shortWait, async (shop) => {
  // The machine's speed drifts while the orders are placed, so a second idle figure follows the first.
  await shop.warmUp(seconds / 2);
  const idleMs = await shop.p50Ms(seconds / 2);
  report(
    `p50 beside ${most} ÷ a new idle stack's ${idleMs.toFixed(1)} ms: ${ratio(ours.busyMs, idleMs)}`,
    1.2,
  );

  const own = await shop.actionsOfAbandoned(ABANDONED_ORDERS);
  const polls = (ours.actionsPerSecond / few) * (ABANDONED_SECONDS - SHORT_WAIT_SECONDS);
  report(
    `actions for an abandoned payment: ${(own + polls).toFixed(1)}, ` +
      `of which ${polls.toFixed(1)} are calculated from the rate while ${few} waited`,
    20,
  );
});

function ratio(one: number, other: number): string {
  return (one / other).toFixed(3);
}

function report(figure: string, target?: number): void {
  say(`RESULT ${figure}${target === undefined ? '' : ` (target: at most ${target})`}`);
}
