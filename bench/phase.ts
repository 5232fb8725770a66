import { tmpdir } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { actionsPer, readActions } from './actions.ts';
import type { Actions } from './actions.ts';
import { refundDelaysSince } from './ledgers.ts';
import { aFailingOrder, anOrder, formatSpeed, percentile, runClients } from './load.ts';
import type { LoadResult, OrderRequest, Speed } from './load.ts';
import { callsSince, setDelay } from './services.ts';
import { openShop } from './shop.ts';
import type { Shop } from './shop.ts';
import { SteadyWindow } from './steady-window.ts';
import { PARTS } from './systems/system.ts';
import type { Part, System } from './systems/system.ts';
import { usageOf, writtenBytes } from './usage.ts';

export const SCENARIOS = ['order', 'replay', 'shop', 'sold-out'] as const;

export interface Phase {
  readonly scenario: (typeof SCENARIOS)[number];
  /** The delay of the payment service. */
  readonly delayMs: number;
  readonly inFlight: number;
}

/** The speed is that of the steady state. The costs are per request, over the whole phase. */
export interface Measure extends Speed {
  readonly requests: number;
  /** The requests of the steady state. */
  readonly samples: number;
  /** The requests that got a 202 before their final response. */
  readonly accepted: number;
  readonly calls: number;
  readonly actions?: number;
  readonly actionsByType?: Actions;
  readonly cpuMs: number;
  readonly cpuMsByPart?: Readonly<Record<Part, number>>;
  /** Left out if the kernel does not count the disk. */
  readonly writtenKb?: number;
  /** The total of all processes, after the load. */
  readonly memoryMb: number;
  /** From a sold-out order's charge to its refund, in the payment service's ledger. */
  readonly refundMs?: { readonly p50: number; readonly p99: number };
}

export interface PhaseOptions {
  /** The minimum length of the steady state. */
  readonly seconds: number;
  /** Finished orders, which a replay phase repeats. */
  readonly finished: LoadResult;
  readonly signal: AbortSignal;
}

/** A system is idle when it uses less than a fifth of a core. */
const IDLE_CORES = 0.2;
const SETTLE_STEP_MS = 400;
/** Temporal writes its visibility records and publishes its metrics once per second. */
const MIN_SETTLE_MS = 1_200;
const MAX_SETTLE_MS = 15_000;

interface Measured {
  readonly measure: Measure;
  readonly load: LoadResult;
}

/** @throws Error if a response is wrong or a webhook is missing. */
export async function measurePhase(
  system: System,
  phase: Phase,
  options: PhaseOptions,
): Promise<Measured> {
  const shop = phase.scenario === 'shop' ? await openShop(system) : undefined;
  try {
    return await measureLoad(system, phase, options, shop);
  } finally {
    await shop?.close();
  }
}

async function measureLoad(
  system: System,
  { scenario, delayMs, inFlight }: Phase,
  { seconds, finished, signal }: PhaseOptions,
  shop: Shop | undefined,
): Promise<Measured> {
  const { services, temporalMetricsUrl: metricsUrl } = system;
  await setDelay(services, delayMs);
  const actionsBefore = metricsUrl === undefined ? {} : await readActions(metricsUrl);
  const before = await snapshot(system);
  const window = new SteadyWindow(inFlight, seconds);
  const next = {
    order: anOrder,
    replay: inTurn(finished.orderRequests),
    shop: shop?.next ?? anOrder,
    'sold-out': aFailingOrder,
  }[scenario];
  const load = await runClients(
    system,
    { inFlight, next, signal },
    {
      staggerMs: delayMs,
      shouldContinue: () => !window.isClosed || shop?.hasExactShare() === false,
      onResponse: (client, milliseconds) => window.record(client, milliseconds, performance.now()),
    },
  );
  await shop?.untilDelivered(load, signal);
  if (scenario === 'sold-out') await system.afterRefunds?.(signal);
  await settle(system);
  const after = await snapshot(system);
  if (scenario === 'replay') checkReplays(load, finished);
  const requests = load.responses.length;
  const actionsByType =
    metricsUrl === undefined
      ? undefined
      : actionsPer(requests, actionsBefore, await readActions(metricsUrl));
  const partCpuMs = (part: Part): number => (after.parts[part] - before.parts[part]) / requests;
  const refundDelays = scenario === 'sold-out' && (await refundDelaysSince(system, before.at));
  const measure = {
    ...window.speed(),
    requests,
    samples: window.samples,
    accepted: load.accepted,
    calls: (await callsSince(services, before.at)) / requests,
    ...(actionsByType && {
      actions: Object.values(actionsByType).reduce((sum, count) => sum + count, 0),
      actionsByType,
    }),
    cpuMs: (after.cpuMs - before.cpuMs) / requests,
    ...(system.parts && {
      cpuMsByPart: {
        temporal: partCpuMs('temporal'),
        postgres: partCpuMs('postgres'),
        api: partCpuMs('api'),
        worker: partCpuMs('worker'),
      },
    }),
    ...(after.written !== undefined && {
      writtenKb: (after.written - (before.written ?? 0)) / 1_024 / requests,
    }),
    memoryMb: after.memoryMb,
    ...(refundDelays && {
      refundMs: { p50: percentile(refundDelays, 0.5), p99: percentile(refundDelays, 0.99) },
    }),
  };
  return { measure, load };
}

export function nameOf({ scenario, delayMs, inFlight }: Phase): string {
  const load = {
    order: `${delayMs} ms`,
    replay: 'replays',
    shop: `shop, ${delayMs} ms`,
    'sold-out': `sold out, ${delayMs} ms`,
  }[scenario];
  return `${load}, ${inFlight} in flight`;
}

export function summaryOf(measure: Measure): string {
  const { calls, actions, cpuMs, writtenKb, memoryMb, accepted, refundMs } = measure;
  return [
    formatSpeed(measure),
    `${calls.toFixed(2)} calls`,
    ...(actions === undefined ? [] : [`${actions.toFixed(2)} actions`]),
    `${cpuMs.toFixed(1)} ms CPU`,
    ...(writtenKb === undefined ? [] : [`${writtenKb.toFixed(0)} kB`]),
    `${memoryMb.toFixed(0)} MB`,
    ...(refundMs === undefined ? [] : [`refunded after ${refundMs.p50.toFixed(0)} ms`]),
    ...(accepted === 0 ? [] : [`${accepted} × 202`]),
  ].join(', ');
}

/** Work that follows the responses belongs to their cost, and must not slow the next phase. */
export async function settle({ pids }: System): Promise<void> {
  let { cpuMs } = await usageOf(pids);
  for (let waitedMs = SETTLE_STEP_MS; waitedMs < MAX_SETTLE_MS; waitedMs += SETTLE_STEP_MS) {
    await sleep(SETTLE_STEP_MS);
    const earlier = cpuMs;
    ({ cpuMs } = await usageOf(pids));
    if (waitedMs >= MIN_SETTLE_MS && cpuMs - earlier < IDLE_CORES * SETTLE_STEP_MS) return;
  }
}

async function snapshot(system: System) {
  const parts = { temporal: 0, postgres: 0, api: 0, worker: 0 };
  if (system.parts !== undefined) {
    for (const part of PARTS) parts[part] = (await usageOf(system.parts[part])).cpuMs;
  }
  const usage = await usageOf(system.pids);
  return { ...usage, parts, written: await writtenBytes(tmpdir()), at: new Date() };
}

/** Cycles through the keys, because clients that repeat a single key would contend for its row. */
function inTurn(orderRequests: readonly OrderRequest[]): () => OrderRequest {
  let turn = 0;
  return () => orderRequests[(turn += 1) % orderRequests.length] ?? anOrder();
}

function checkReplays({ responses, orderRequests }: LoadResult, finished: LoadResult): void {
  const first = new Map(
    finished.orderRequests.map(({ key }, index) => [key, finished.responses[index]?.body]),
  );
  responses.forEach(({ body, replayed }, index) => {
    if (body !== first.get(orderRequests[index]?.key ?? ''))
      throw new Error('a replay has a different body');
    if (!replayed) throw new Error('a replay is not marked as one');
  });
}
