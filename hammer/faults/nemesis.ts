import { setTimeout as sleep } from 'node:timers/promises';
import type { Recorder } from '../journal.ts';
import { createRandom } from '../../test/support/random.ts';
import type { Random } from '../../test/support/random.ts';
import { tryUntil } from '../../test/support/until.ts';
import type { FaultContext, PlannedFault } from './fault.ts';
import { LANES } from './faults.ts';
import type { LaneName } from './faults.ts';

/** With several orders per second, one is in flight much sooner. */
const MID_ORDER_TIMEOUT_MS = 3_000;

/** With more concurrent faults, hardly any order is confirmed, and the run proves little. */
const AT_A_TIME = 3;

/** A fault that missed gets two more chances. After that, it shows up as missing coverage. */
const MAX_ROUNDS_MISSED = 3;

/** Many of a service's faults cancel one order. On a slow machine, too few would be confirmed without a gap. */
const ORDERS_BETWEEN_FAULTS = 10;

/** How often a lane without a fault to inject looks again. */
const IDLE_MS = 200;

const LANE_NAMES = Object.keys(LANES) as LaneName[];

const isOfService = (lane: LaneName): boolean => lane === 'payment' || lane === 'inventory';

export interface Nemesis {
  /**
   * Injects random faults until `signal` aborts. Every fault runs once, even if that takes longer.
   *
   * @param forServices replaces `signal` for the two service lanes, whose faults leave most orders
   * running.
   */
  readonly run: (signal: AbortSignal, forServices?: AbortSignal) => Promise<void>;
  /**
   * Repeats the faults that are needed. A service lane that has none injects a random fault every few orders.
   *
   * @param isNeeded gets a fault's name.
   */
  readonly goOn: (isNeeded: (fault: string) => boolean, isOver: () => boolean) => Promise<void>;
  readonly count: () => number;
}

/**
 * Injects several faults at a time. Each lane repeats its own list in random order. The faults of
 * one lane run in turn, because they would interfere: a killed service forgets its injected faults.
 * Faults of different lanes can overlap.
 *
 * @param maxPauseMs the longest pause between two faults of a lane.
 * @param wanted selects the faults by name.
 */
export function createNemesis(
  seed: string,
  context: Omit<FaultContext, `mark${string}` | 'random'>,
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
    const markAction: FaultContext['markAction'] = (action, orderId) =>
      recorder.record({ type: 'action', action, orderId });
    try {
      await fault.cause({ ...context, random, markStart, markMissed, markTarget, markAction });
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

  async function extendLane(
    name: LaneName,
    isNeeded: (fault: string) => boolean,
    isOver: () => boolean,
  ): Promise<void> {
    const random = createRandom(seed, `faults/${name}/overtime`);
    const faults: readonly PlannedFault[] = LANES[name];
    let placedAtLastFault = context.clients.placed();
    while (!isOver()) {
      const placedSince = context.clients.placed() - placedAtLastFault;
      const others = isOfService(name) && placedSince >= ORDERS_BETWEEN_FAULTS ? faults : [];
      const needed = faults.filter((fault) => isNeeded(fault.name));
      const [fault] = random.shuffled(needed.length > 0 ? needed : others);
      if (fault !== undefined) {
        await semaphore.take();
        await cause(fault, random).finally(semaphore.pass);
        placedAtLastFault = context.clients.placed();
      }
      await sleep(IDLE_MS);
    }
  }

  return {
    count: () => count,
    run: async (signal, forServices = signal) => {
      await Promise.all(
        LANE_NAMES.map((name) => runLane(name, isOfService(name) ? forServices : signal)),
      );
    },
    goOn: async (isNeeded, isOver) => {
      await Promise.all(LANE_NAMES.map((name) => extendLane(name, isNeeded, isOver)));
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
