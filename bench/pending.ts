/**
 * `npm run bench:pending`: whether a worker's memory grows with the number of orders that wait for a payment. Their
 * polls compete with the new orders, so each thousand takes longer than the last. 10,000 take 30 minutes on 2 cores.
 */
import { Agent } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import { Command } from 'commander';
import pg from 'pg';
import { atLeast } from '../test/support/number-option.js';
import { aPendingOrder, post } from './load.js';
import { median } from './median.js';
import { wholeNumbers } from './options.js';
import { say, signal } from './session.js';
import { startOurs } from './systems/ours.js';
import type { Ours } from './systems/ours.js';
import { withSystem } from './systems/system.js';
import { usageOf } from './usage.js';
import type { Usage } from './usage.js';

/** The worker has its own process, and no payment expires during the run. */
const SETTINGS = { SPLIT_ROLES: 'on', PAYMENT_ACTION_TIMEOUT_SECONDS: '604800' };
const IN_FLIGHT = 16;
const RETRY_MS = 1_000;
const PROGRESS_MS = 10_000;
/** The run fails if no further payment becomes pending for this long. */
const STALL_MS = 600_000;

const { counts, seconds } = new Command('npm run bench:pending --')
  .description("Measures the worker's memory while more and more payments are pending.")
  .option('--counts <list>', 'numbers of pending payments', wholeNumbers(1), [1_000, 10_000])
  .option('--seconds <number>', 'how long memory is sampled at each count', atLeast(1), 30)
  .parse()
  .opts<{ readonly counts: readonly number[]; readonly seconds: number }>();

await withSystem(
  (context) => startOurs(context, SETTINGS),
  { say, signal },
  async (system) => {
    const database = new pg.Client({ connectionString: system.ordersUrl });
    await database.connect();
    try {
      let placed = 0;
      let firstMb: number | undefined;
      for (const count of counts.toSorted((a, b) => a - b)) {
        say(`placing ${count - placed} orders …`);
        await place(system, count - placed);
        placed = count;
        await untilPending(system, database, count);
        const { memoryMb, peakMb, cores } = await sampleWorker(system);
        firstMb ??= memoryMb;
        say(
          `${await countPending(database)} pending: worker ${memoryMb.toFixed(0)} MB ` +
            `(× ${(memoryMb / firstMb).toFixed(2)}), peak ${peakMb.toFixed(0)} MB, ${cores.toFixed(2)} cores`,
        );
      }
    } finally {
      await database.end();
    }
  },
);

/** Does not wait for the payments: each order would queue behind the polls of all earlier ones. */
async function place(system: Ours, count: number): Promise<void> {
  const agent = new Agent({ keepAlive: true });
  let left = count;
  const client = async (): Promise<void> => {
    while (left > 0) {
      signal.throwIfAborted();
      left -= 1;
      if (left > 0 && left % 1_000 === 0) say(`  ${left} left to place`);
      const orderRequest = aPendingOrder();
      const deadline = Date.now() + STALL_MS;
      let response = await post(system, agent, orderRequest);
      while (response.status === 503 && Date.now() < deadline) {
        await sleep(RETRY_MS, undefined, { signal });
        response = await post(system, agent, orderRequest);
      }
      if (response.status !== orderRequest.status)
        throw new Error(`returned ${response.status}: ${response.body}`);
    }
  };
  try {
    await Promise.all(Array.from({ length: IN_FLIGHT }, client));
  } finally {
    left = 0;
    agent.destroy();
  }
}

async function untilPending(system: Ours, database: pg.Client, count: number): Promise<void> {
  let last = { pending: -1, atMs: Date.now() };
  for (;;) {
    const pending = await countPending(database);
    if (pending >= count) return;
    if (pending > last.pending) last = { pending, atMs: Date.now() };
    if (Date.now() - last.atMs > STALL_MS)
      throw new Error(`Only ${pending} of ${count} became pending.`);
    say(
      `  ${pending} of ${count} are pending; worker ${(await workerUsage(system)).memoryMb.toFixed(0)} MB`,
    );
    await sleep(PROGRESS_MS, undefined, { signal });
  }
}

async function countPending(database: pg.Client): Promise<number> {
  const { rows } = await database.query<{ count: number }>(
    `select count(*)::int as count from orders
     where status = 'processing' and steps @? '$[*] ? (exists(@.waitingSince) && !exists(@.endedAt))'`,
  );
  return rows[0]?.count ?? 0;
}

/** The median of one sample per second, because the garbage collector makes single ones differ. */
async function sampleWorker(system: Ours) {
  const before = await workerUsage(system);
  const begun = performance.now();
  const samples: number[] = [];
  while (samples.length < seconds) {
    await sleep(1_000, undefined, { signal });
    samples.push((await workerUsage(system)).memoryMb);
  }
  const cores = ((await workerUsage(system)).cpuMs - before.cpuMs) / (performance.now() - begun);
  return { memoryMb: median(samples), peakMb: Math.max(...samples), cores };
}

async function workerUsage({ parts }: Ours): Promise<Usage> {
  const usage = await usageOf(parts?.worker ?? []);
  if (usage.memoryMb === 0) throw new Error('The worker has ended.');
  return usage;
}
