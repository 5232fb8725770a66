/**
 * Gives out turns somewhat faster than the service has recently served calls. The rate so stays above the service's
 * limit, whatever that is and however many workers share it. No number of 429s pushes it below what is served.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import PQueue from 'p-queue';

/** The lowest rate, in calls per second. These turns need no served call, and find out whether the service serves again. */
const MIN_RATE = 0.5;

/** The rate rises by this much for each call that is served per 429. So it recovers fast once 429s become rare. */
const RECOVERY_RATE = 0.1;

/** A result's weight falls to 1/e in this time. If it were longer, a new limit would cost more 429s. */
const MEMORY_SECONDS = 2.5;

/** Calls are not spaced for so few, which may be about single orders. */
const TOLERATED_429S = 15;

/**
 * The highest rate, in calls per second. A busy worker's timers cannot keep up a higher rate, so calls are then not
 * spaced.
 */
const MAX_RATE = 200;

/** A limit has ended if no call has met it for this long. */
const QUIET_MS = 20_000;

/** `limited` is a 429, and `served` any response that shows that the service has worked on the call. */
export type CallResult = 'served' | 'limited';

export interface RateLimiter {
  /**
   * Waits until a call may be sent.
   *
   * @param priority the highest gets the next turn.
   * @returns false if the turn does not come within `patienceMs`.
   * @throws the signal's reason.
   */
  readonly takeTurn: (
    priority: number,
    signal: AbortSignal,
    patienceMs?: number,
  ) => Promise<boolean>;
  readonly record: (result: CallResult) => void;
}

/** @param turnsPerServed how many turns each recently served call earns. */
export function createRateLimiter(turnsPerServed: number): RateLimiter {
  const queue = new PQueue({ concurrency: 1 });
  const waiting = new Set<{ readonly priority: number }>();
  const recent = { served: createMeter(), limited: createMeter() };
  let episode = { rejections: 0, endsAtMs: -Infinity };

  return {
    takeTurn,
    record(result) {
      recent[result].mark();
      if (result === 'served') return;
      episode = { rejections: rejections() + 1, endsAtMs: performance.now() + QUIET_MS };
    },
  };

  /** Counts the 429s since the last quiet time. */
  function rejections(): number {
    return performance.now() < episode.endsAtMs ? episode.rejections : 0;
  }

  async function takeTurn(
    priority: number,
    signal: AbortSignal,
    patienceMs?: number,
  ): Promise<boolean> {
    if (gapMs() === 0) return true;
    const ahead = [...waiting].filter((one) => one.priority >= priority).length;
    if (patienceMs !== undefined && ahead * gapMs() > patienceMs) return false;
    signal.throwIfAborted();
    const leaving = new AbortController();
    const leave = (): void => leaving.abort();
    const timer = patienceMs === undefined ? undefined : setTimeout(leave, patienceMs);
    const place = { priority, signal: leaving.signal };
    signal.addEventListener('abort', leave);
    waiting.add(place);
    const hasTurn = await waitInQueue(place);
    waiting.delete(place);
    signal.removeEventListener('abort', leave);
    clearTimeout(timer);
    signal.throwIfAborted();
    return hasTurn;
  }

  /** Queues for a turn, which then holds up the next for one gap. @returns false if the signal aborts first. */
  function waitInQueue(place: {
    readonly priority: number;
    readonly signal: AbortSignal;
  }): Promise<boolean> {
    return new Promise((resolve) => {
      const turn = async (): Promise<void> => {
        resolve(true);
        await sleep(gapMs());
      };
      queue.add(turn, place).catch(() => resolve(false));
    });
  }

  function gapMs(): number {
    if (rejections() <= TOLERATED_429S) return 0;
    const [served, limited] = [recent.served.perSecond(), recent.limited.perSecond()];
    const rate = MIN_RATE + turnsPerServed * served + RECOVERY_RATE * (served / limited);
    return rate > MAX_RATE ? 0 : 1_000 / rate;
  }
}

/** Measures a rate as an exponentially weighted moving average. */
function createMeter(): { readonly mark: () => void; readonly perSecond: () => number } {
  let last = { rate: 0, atMs: 0 };
  const perSecond = (): number =>
    last.rate * Math.exp((last.atMs - performance.now()) / 1_000 / MEMORY_SECONDS);
  return {
    perSecond,
    mark: () => void (last = { rate: perSecond() + 1 / MEMORY_SECONDS, atMs: performance.now() }),
  };
}
