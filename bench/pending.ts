/**
 * `npm run bench:pending`: what pending payments cost. One stack grows through three counts. Placing 20,000 orders takes
 * about 35 minutes on 2 cores, and everything else about 15.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Command } from 'commander';
import { releasedBuild, ALL_RELEASES } from '../test/e2e/upgrade/released-build.js';
import { atLeast } from '../test/support/number-option.js';
import { wholeNumbers } from './options.js';
import { withShop } from './pending-shop.js';
import type { Shop } from './pending-shop.js';
import { say, signal } from './session.js';
import { builtCheckout } from './systems/ours.js';
import { ROOT } from './systems/system.js';

const ABANDONED_SECONDS = 1_800;

/** The baseline's early polls end after 40 seconds, and the reconciler lists the last minute's new workflows. */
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
  .option('--baseline <folder>', 'a built checkout; default: release dd6131c', builtCheckout)
  .parse();
const { counts, seconds, baseline } = program.opts<{
  readonly counts: readonly number[];
  readonly seconds: number;
  readonly baseline?: string;
}>();
if (counts.length !== 3) program.error('--counts needs three numbers, such as 100,150,200.');
const [few, more, most] = counts.toSorted((a, b) => a - b) as [number, number, number];

const release = ALL_RELEASES.find(({ commit }) => commit === 'dd6131c');
const folder = baseline ?? (release && (await releasedBuild(release)));
if (folder === undefined) throw new Error('dd6131c is not among the releases. Pass --baseline.');
const old = await withShop(folder, {}, (shop) => measureWaiting(shop, 'baseline'));

const ours = await withShop(ROOT, {}, async (shop) => {
  await shop.warmUp(seconds / 2);
  const idleMs = await shop.p50Ms(seconds / 2);
  say(`idle: p50 ${idleMs.toFixed(1)} ms`);

  const waiting = await measureWaiting(shop, 'this checkout');
  report(
    `CPU for ${few} pending ÷ baseline: ${ratio(waiting.cores, old.cores)} while they wait, ` +
      `${ratio(waiting.lifetimeCpuMs, old.lifetimeCpuMs)} for 30 minutes with placing and early polls (calculated)`,
    0.1,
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
await withShop(ROOT, shortWait, async (shop) => {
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

async function measureWaiting(shop: Shop, name: string) {
  const placingCpuMs = await shop.growTo(few);
  await sleep(SETTLE_MS, undefined, { signal });
  const usage = await shop.watch(seconds);
  say(
    `${name}, ${few} pending: ${usage.cores.toFixed(3)} cores, worker ${usage.memoryMb.toFixed(0)} MB; ` +
      `placing took ${(placingCpuMs / few).toFixed(0)} ms of CPU per order`,
  );
  return { ...usage, lifetimeCpuMs: placingCpuMs + usage.cores * ABANDONED_SECONDS * 1_000 };
}

function ratio(one: number, other: number): string {
  return (one / other).toFixed(3);
}

function report(figure: string, target?: number): void {
  say(`RESULT ${figure}${target === undefined ? '' : ` (target: at most ${target})`}`);
}
