/** Counts the buffers that `audit`, `doctor` and a scrape read, before and after a shop gets six times the history. */
import { globalAgent } from 'node:http';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { execute } from '../../test/support/process.ts';
import { aPendingOrder, post } from '../load.ts';
import { fetchOk } from '../services.ts';
import { say, signal } from '../session.ts';
import { ROOT } from '../systems/system.ts';
import { addHistory, SECONDS_PER_ORDER } from './history.ts';
import type { Stack } from './stack.ts';

const GROWTH = 6;
const MAX_RATIO = 2;
const OPEN_ORDERS = 5;
const DAY_MS = 86_400_000;

/** The API reads its metrics from Postgres at most once in this time. */
const METRICS_MAX_AGE_MS = 5_000;

/** The count includes the workers' loops, so a short job takes the least of several runs. */
const RUNS = 3;

interface Job {
  readonly runs: number;
  readonly pauseMs?: number;
  readonly run: () => Promise<unknown>;
}

/** @throws Error if the buffers of a job double. */
export async function compareBuffers(stack: Stack, orders: number): Promise<void> {
  const { databases } = stack;
  const few = Math.round(orders / GROWTH);
  const end = new Date();
  await databases.orders.query('create extension pg_stat_statements');
  // No job here reads the search index, which would take most of the time to fill.
  await databases.orders.query('alter table orders disable trigger search_on_insert_or_delete');
  for (let open = 0; open < OPEN_ORDERS; open += 1) {
    const { status, body } = await post(stack, globalAgent, aPendingOrder());
    if (status !== 202) throw new Error(`A pending order returned ${status}: ${body}`);
  }

  const growTo = async (first: number, last: number): Promise<Map<string, number>> => {
    say(`filling in ${last - first + 1} orders …`);
    await addHistory(databases, { batch: 'kept', first, last, end });
    const buffers = new Map<string, number>();
    for (const [name, job] of Object.entries(jobsOf(stack, end, last)))
      buffers.set(name, await buffersOf(stack, job));
    return buffers;
  };
  const young = await growTo(1, few);
  const old = await growTo(few + 1, orders);

  say(`buffers with ${few} orders and with ${orders}; the goal is under × ${MAX_RATIO}:`);
  const doubled: string[] = [];
  for (const [name, before] of young) {
    const after = old.get(name) ?? NaN;
    say(`  ${name}: ${before}, ${after}, × ${(after / before).toFixed(2)}`);
    if (after >= MAX_RATIO * before) doubled.push(name);
  }
  if (doubled.length > 0) throw new Error(`The buffers have doubled: ${doubled.join(', ')}.`);
}

function jobsOf({ env, url }: Stack, end: Date, orders: number): Record<string, Job> {
  const cli = (...args: string[]) =>
    execute(process.execPath, [join(ROOT, 'dist/cli/main.js'), ...args], {
      env: { ...env, ORDER_SAGA_URL: url },
    });
  const audit = (agoMs: number, lengthMs: number) => {
    const time = (ms: number): string => new Date(end.getTime() - ms).toISOString();
    return () => cli('audit', '--from', time(agoMs), '--to', time(agoMs - lengthMs));
  };
  const historyMs = orders * SECONDS_PER_ORDER * 1_000;
  return {
    'audit of a second without orders': { runs: RUNS, run: audit(DAY_MS + 10_000, 1_000) },
    'audit of the last day': { runs: 1, run: audit(DAY_MS, DAY_MS) },
    'audit of a day halfway through the history': { runs: 1, run: audit(historyMs / 2, DAY_MS) },
    doctor: { runs: RUNS, run: () => cli('doctor') },
    metrics: { runs: RUNS, pauseMs: METRICS_MAX_AGE_MS, run: () => fetchOk(`${url}/metrics`) },
  };
}

async function buffersOf(stack: Stack, { runs, pauseMs = 0, run }: Job): Promise<number> {
  const counts: number[] = [];
  while (counts.length < runs) {
    await sleep(pauseMs, undefined, { signal });
    const before = await buffersSoFar(stack);
    await run();
    counts.push((await buffersSoFar(stack)) - before);
  }
  return Math.min(...counts);
}

/** Adds up the statements of all three databases. */
async function buffersSoFar({ databases }: Stack): Promise<number> {
  const { rows } = await databases.orders.query<{ buffers: number }>(
    `select sum(shared_blks_hit + shared_blks_read)::float8 as buffers
     from pg_stat_statements join pg_database d on d.oid = dbid
     where datname = any($1) and query not like '%pg_stat_statements%'`,
    [Object.values(databases).map(({ database }) => database)],
  );
  return rows[0]?.buffers ?? NaN;
}
