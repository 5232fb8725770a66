/**
 * Spaces out one worker's calls to a service that returns 429. Each 429 lowers the rate, and each other result raises
 * it. The rate so settles a little above the limit, whatever that is and however many workers share it.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import PQueue from 'p-queue';

/** In calls per second. The first 429 sets `first`, and calls are no longer spaced above `max`. */
const RATE = { min: 0.5, first: 25, max: 200 };

/** With these, about every fourth call gets a 429. Fewer would leave part of the allowance unused. */
const SLOWDOWN = 0.85;
/** The constant part helps the slowest worker most, so the workers' shares converge. */
const SPEEDUP = { factor: 1.04, perSecond: 0.03 };

/** A limit has ended if no call has met it for this long. */
const QUIET_MS = 20_000;

/** Further 429s for one key are taken to be about that call alone, such as a limit per customer. */
const SLOWDOWNS_PER_KEY = 3;

/** Who gets a turn first. */
const PRIORITIES = { 'cannot-queue': 2, queued: 1, new: 0 };

export type Lane = keyof typeof PRIORITIES;

export interface Pace {
  /** @returns false if the turn does not come within `patienceMs`. @throws the signal's reason. */
  readonly takeTurn: (lane: Lane, signal: AbortSignal, patienceMs?: number) => Promise<boolean>;
  /** Reports a 429. @param sentMs by `performance.now`. */
  readonly slowDown: (key: string, sentMs: number) => void;
  /** Reports a response that shows that the service has worked on the call. */
  readonly speedUp: (key: string) => void;
  /** The time since the first 429 after the last call that the service has worked on, or 0. */
  readonly stalledMs: () => number;
}

export function createPace(): Pace {
  const line = new PQueue({ concurrency: 1 });
  const limitsByKey = new Map<string, number>();
  let rate = Infinity;
  let limitedAtMs = -Infinity;
  let slowedAtMs = -Infinity;
  let stalledAtMs: number | undefined;

  return {
    takeTurn,
    stalledMs: () => (stalledAtMs === undefined ? 0 : performance.now() - stalledAtMs),
    speedUp(key) {
      stalledAtMs = undefined;
      limitsByKey.delete(key);
      rate = rate * SPEEDUP.factor + SPEEDUP.perSecond;
    },
    slowDown(key, sentMs) {
      if (!isLimited()) {
        limitsByKey.clear();
        rate = RATE.first;
      }
      limitedAtMs = performance.now();
      stalledAtMs ??= limitedAtMs;
      const limits = (limitsByKey.get(key) ?? 0) + 1;
      limitsByKey.set(key, limits);
      // Calls that were in flight together count once.
      if (sentMs < slowedAtMs || limits > SLOWDOWNS_PER_KEY) return;
      slowedAtMs = limitedAtMs;
      rate = Math.max(RATE.min, rate * SLOWDOWN);
    },
  };

  function isLimited(): boolean {
    return rate <= RATE.max && performance.now() - limitedAtMs < QUIET_MS;
  }

  async function takeTurn(lane: Lane, signal: AbortSignal, patienceMs?: number): Promise<boolean> {
    if (!isLimited()) return true;
    const lanesAhead = Object.values(PRIORITIES).filter((one) => one >= PRIORITIES[lane]);
    const ahead = lanesAhead.reduce((sum, priority) => sum + line.sizeBy({ priority }), 0);
    if (patienceMs !== undefined && ahead * gapMs() > patienceMs) return false;
    signal.throwIfAborted();
    const leaving = new AbortController();
    const leave = (): void => leaving.abort();
    const timer = patienceMs === undefined ? undefined : setTimeout(leave, patienceMs);
    signal.addEventListener('abort', leave);
    const hasTurn = await waitInLine(lane, leaving.signal);
    clearTimeout(timer);
    signal.removeEventListener('abort', leave);
    signal.throwIfAborted();
    return hasTurn;
  }

  /** A turn holds up the line for one gap. */
  function waitInLine(lane: Lane, signal: AbortSignal): Promise<boolean> {
    return new Promise((resolve) => {
      const turn = async (): Promise<void> => {
        resolve(true);
        await sleep(gapMs());
      };
      line.add(turn, { priority: PRIORITIES[lane], signal }).catch(() => resolve(false));
    });
  }

  function gapMs(): number {
    return isLimited() ? 1_000 / rate : 0;
  }
}
