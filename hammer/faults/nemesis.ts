import { setTimeout as sleep } from 'node:timers/promises';
import type { Recorder } from '../journal.js';
import { createRandom } from '../random.js';
import type { Random } from '../random.js';
import { tryUntil } from '../until.js';
import type { FaultContext, PlannedFault } from './fault.js';
import { LANES } from './faults.js';
import type { LaneName } from './faults.js';

/** With several orders per second, one is in flight much sooner. */
const MID_ORDER_TIMEOUT_MS = 3_000;

/** With more concurrent faults, hardly any order is confirmed, and the run proves little. */
const AT_A_TIME = 3;

/** A fault that missed gets two more chances. After that, it shows up as missing coverage. */
const MAX_ROUNDS_MISSED = 3;

export interface Nemesis {
  /**
   * Injects random faults until `signal` aborts. Every fault runs once, even if that takes longer.
   *
   * @param forServices replaces `signal` for the two service lanes, whose faults leave most orders
   * running.
   */
  readonly run: (signal: AbortSignal, forServices?: AbortSignal) => Promise<void>;
  readonly count: () => number;
}

/**
 * Injects several faults at a time. Each lane repeats its own list in random order. The faults of
 * one lane run in turn, because they would interfere: a killed service forgets its injected faults.
 * Faults of different lanes can overlap.
 *
 * @param calmMs the longest pause between two faults of a lane.
 * @param wanted selects the faults by name.
 */
export function createNemesis(
  seed: string,
  context: Omit<FaultContext, 'markStart' | 'markMissed' | 'markTarget' | 'random'>,
  recorder: Recorder,
  maxPauseMs: number,
  wanted: RegExp,
  say: (line: string) => void,
): Nemesis {
  let count = 0;
  const semaphore = createSemaphore(AT_A_TIME);

  async function cause(fault: PlannedFault, random: Random): Promise<boolean> {
    const { clients } = context;
    const injected = { begun: false, missed: false, inFlight: 0 };
    const record = (edge: 'start' | 'end'): void => {
      const { inFlight } = injected;
      recorder.record({ type: 'fault', edge, name: fault.name, inFlight });
    };
    const markStart = async (): Promise<void> => {
      await tryUntil(() => clients.inFlight() > 0, MID_ORDER_TIMEOUT_MS, 10);
      injected.begun = true;
      injected.inFlight = clients.inFlight();
      count += 1;
      record('start');
    };
    const markMissed = (): void => {
      injected.missed = true;
    };
    const markTarget = (orderId: string): void =>
      recorder.record({ type: 'interference', orderId });
    try {
      await fault.cause({ ...context, random, markStart, markMissed, markTarget });
    } catch (error) {
      // The fault may have had no effect, so it does not count and runs again.
      say(`  ${fault.name}: ${error instanceof Error ? error.message : String(error)}`);
      return false;
    }
    if (injected.begun) record('end');
    return injected.begun && !injected.missed;
  }

  /** Runs rounds until the signal aborts. The first round always completes. */
  async function runLane(name: LaneName, signal: AbortSignal): Promise<void> {
    const random = createRandom(seed, `faults/${name}`);
    const faults = LANES[name].filter((fault) => wanted.test(fault.name));
    const missing = new Set(faults.map((fault) => fault.name));
    const isOver = (): boolean => signal.aborted;
    if (faults.length === 0) return;
    for (let round = 1; round <= MAX_ROUNDS_MISSED || !isOver(); round += 1) {
      for (const fault of random.shuffled(faults)) {
        const pauseMs = random.between(0, maxPauseMs);
        if (isOver() && !missing.has(fault.name)) continue;
        await sleep(pauseMs);
        await semaphore.take();
        const isCaused = await cause(fault, random).finally(semaphore.pass);
        if (isCaused) missing.delete(fault.name);
      }
      if (isOver() && missing.size === 0) return;
    }
  }

  return {
    count: () => count,
    run: async (signal, forServices = signal) => {
      const endOf = (name: string): AbortSignal =>
        name === 'payment' || name === 'inventory' ? forServices : signal;
      await Promise.all(Object.keys(LANES).map((name) => runLane(name as LaneName, endOf(name))));
    },
  };
}

/** A first-in, first-out semaphore. */
function createSemaphore(atATime: number) {
  const waiting: (() => void)[] = [];
  let free = atATime;
  return {
    take: async (): Promise<void> => {
      if (free > 0) free -= 1;
      else await new Promise<void>((resolve) => waiting.push(resolve));
    },
    pass: (): void => {
      const next = waiting.shift();
      if (next === undefined) free += 1;
      else next();
    },
  };
}
