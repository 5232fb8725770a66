import { Agent } from 'node:http';
import { tmpdir } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { aFailingOrder, anOrder, drive, inWords, post, speedOf, WARM_UP } from './load.js';
import type { Answer, Driven, Shot, Speed } from './load.js';
import { Ledgers } from './ledgers.js';
import type { System } from './systems/system.js';
import { usageOf, writtenBytes } from './usage.js';
import type { Usage } from './usage.js';

export const SCENARIOS = ['order', 'failing', 'replay'] as const;
export type Scenario = (typeof SCENARIOS)[number];

/** What is measured of one scenario, with so many requests in flight. */
export interface Phase {
  readonly scenario: Scenario;
  readonly inFlight: number;
}

export interface Measure extends Speed {
  /** CPU time of all processes of the system, per request. */
  readonly cpuMs: number;
  /** To the disk, by everybody on it, per request; 0 where it is not known. */
  readonly writtenKb: number;
  /** Of all processes together, right after the load. */
  readonly memoryMb: number;
  readonly requests: number;
}

export const FULL: readonly Phase[] = [
  { scenario: 'order', inFlight: 1 },
  { scenario: 'order', inFlight: 8 },
  { scenario: 'order', inFlight: 50 },
  { scenario: 'order', inFlight: 200 },
  { scenario: 'failing', inFlight: 1 },
  { scenario: 'failing', inFlight: 8 },
  { scenario: 'replay', inFlight: 1 },
  { scenario: 'replay', inFlight: 50 },
];

export const QUICK: readonly Phase[] = [
  { scenario: 'order', inFlight: 1 },
  { scenario: 'order', inFlight: 8 },
  { scenario: 'order', inFlight: 50 },
  { scenario: 'failing', inFlight: 8 },
  { scenario: 'replay', inFlight: 50 },
];

/** A fifth of a core for half a second: all that is left is looking for work. */
const SETTLE_MS = 500;
const IDLE_CPU_MS = 100;

/** 20 s at most: what 200 orders at a time leave behind takes some. */
const MAX_SETTLE_ROUNDS = 40;

export interface MeasureOptions {
  readonly phases: readonly Phase[];
  readonly seconds: number;
  /** False for a limit, which takes orders and knows neither replays nor refusals. */
  readonly keepsContract?: boolean;
  readonly say: (line: string) => void;
  readonly signal: AbortSignal;
}

/**
 * Checks that a system keeps the contract, warms it up, measures each phase, and checks its ledgers in the end.
 *
 * @throws Error where an answer or a ledger is wrong.
 */
export async function measure(
  system: System,
  { phases, seconds, keepsContract = true, say, signal }: MeasureOptions,
): Promise<readonly (Phase & Measure)[]> {
  const ledgers = new Ledgers(system);
  /** The first answers to finished orders, by their keys. */
  const finished = new Map<Shot, string>();
  const keep = (driven: Driven): void => {
    ledgers.expect(driven);
    driven.shots.forEach((shot, index) => finished.set(shot, driven.answers[index]?.body ?? ''));
  };
  if (keepsContract) await checkContract(system, ledgers);
  keep(await drive(system, { ...WARM_UP, signal }));
  const measured: (Phase & Measure)[] = [];
  for (const phase of phases) {
    const next = shotsOf(phase.scenario, [...finished.keys()]);
    const before = await usageOf(system.pids);
    const writtenBefore = (await writtenBytes(tmpdir())) ?? 0;
    const driven = await drive(system, { inFlight: phase.inFlight, seconds, next, signal });
    const after = await settled(system);
    const written = ((await writtenBytes(tmpdir())) ?? 0) - writtenBefore;
    if (phase.scenario === 'replay') checkReplays(driven, finished);
    else if (phase.scenario === 'order') keep(driven);
    else ledgers.expect(driven);
    const requests = driven.milliseconds.length;
    const row = {
      ...phase,
      ...speedOf(driven),
      cpuMs: (after.cpuMs - before.cpuMs) / requests,
      writtenKb: written / 1_024 / requests,
      memoryMb: after.memoryMb,
      requests,
    };
    measured.push(row);
    say(
      `  ${phase.scenario} × ${phase.inFlight}: ${inWords(row)}, ` +
        `${row.cpuMs.toFixed(1)} ms CPU, ${row.writtenKb.toFixed(0)} kB, ` +
        `${row.memoryMb.toFixed(0)} MB (Node ${after.nodeMemoryMb.toFixed(0)} MB)`,
    );
  }
  await ledgers.check();
  return measured;
}

/** What is still to be done for orders that were answered counts as their CPU, and must not slow the next phase. */
async function settled({ pids }: System): Promise<Usage> {
  let usage = await usageOf(pids);
  for (let round = 0; round < MAX_SETTLE_ROUNDS; round += 1) {
    await sleep(SETTLE_MS);
    const { cpuMs } = usage;
    usage = await usageOf(pids);
    if (usage.cpuMs - cpuMs < IDLE_CPU_MS) break;
  }
  return usage;
}

/** Replays go through all finished orders: clients that repeat one key would wait for each other at its row. */
function shotsOf(scenario: Scenario, finished: readonly Shot[]): () => Shot {
  if (scenario === 'order') return anOrder;
  if (scenario === 'failing') return aFailingOrder;
  let turn = 0;
  return () => finished[(turn += 1) % finished.length] ?? anOrder();
}

function checkReplays({ answers, shots }: Driven, finished: ReadonlyMap<Shot, string>): void {
  answers.forEach(({ body, replayed }, index) => {
    const shot = shots[index];
    if (shot === undefined || body !== finished.get(shot)) throw new Error('one key, two answers');
    if (!replayed) throw new Error('a replay is not marked as one');
  });
}

/** The promises that all of them are asked to keep. */
async function checkContract(system: System, ledgers: Ledgers): Promise<void> {
  const shot = anOrder();
  const other = { ...shot, body: shot.body.replace('1000', '2000') };
  const [first, again, reused, soldOut] = await postAll(system, [
    shot,
    shot,
    other,
    aFailingOrder(),
  ]);
  if (first?.status !== 201) throw new Error(`the first order: ${JSON.stringify(first)}`);
  if (again?.status !== 201 || again.body !== first.body || !again.replayed) {
    throw new Error(`the same again: ${JSON.stringify(again)}`);
  }
  if (reused?.status !== 409) throw new Error(`another body: ${JSON.stringify(reused)}`);
  if (soldOut?.status !== 422) throw new Error(`sold out: ${JSON.stringify(soldOut)}`);
  ledgers.expect({ answers: [first, soldOut] });
}

async function postAll(system: System, shots: readonly Shot[]): Promise<readonly Answer[]> {
  const agent = new Agent({ keepAlive: true });
  try {
    const answers: Answer[] = [];
    for (const shot of shots) answers.push(await post(system, agent, shot));
    return answers;
  } finally {
    agent.destroy();
  }
}
