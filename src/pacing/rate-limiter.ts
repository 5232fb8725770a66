/**
 * Gives out turns at a rate that each 429 lowers, and each other result raises. The rate so settles a little above a
 * service's limit, whatever that is and however many workers share it.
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
  /** Lowers the rate. @param sentMs when the call that got a 429 was sent, by `performance.now`. */
  readonly slowDown: (sentMs: number) => void;
  readonly speedUp: () => void;
}

export function createRateLimiter(): RateLimiter {
  const line = new PQueue({ concurrency: 1 });
  const waiting = new Set<{ readonly priority: number }>();
  let rate = Infinity;
  let limitedAtMs = -Infinity;
  let slowedAtMs = -Infinity;

  return {
    takeTurn,
    speedUp: () => void (rate = rate * SPEEDUP.factor + SPEEDUP.perSecond),
    slowDown(sentMs) {
      if (!isLimited()) rate = RATE.first;
      limitedAtMs = performance.now();
      // Calls that were in flight together count once.
      if (sentMs < slowedAtMs) return;
      slowedAtMs = limitedAtMs;
      rate = Math.max(RATE.min, rate * SLOWDOWN);
    },
  };

  function isLimited(): boolean {
    return rate <= RATE.max && performance.now() - limitedAtMs < QUIET_MS;
  }

  async function takeTurn(
    priority: number,
    signal: AbortSignal,
    patienceMs?: number,
  ): Promise<boolean> {
    if (!isLimited()) return true;
    const ahead = [...waiting].filter((one) => one.priority >= priority).length;
    if (patienceMs !== undefined && ahead * gapMs() > patienceMs) return false;
    signal.throwIfAborted();
    const leaving = new AbortController();
    const leave = (): void => leaving.abort();
    const timer = patienceMs === undefined ? undefined : setTimeout(leave, patienceMs);
    const place = { priority, signal: leaving.signal };
    signal.addEventListener('abort', leave);
    waiting.add(place);
    const hasTurn = await waitInLine(place);
    waiting.delete(place);
    signal.removeEventListener('abort', leave);
    clearTimeout(timer);
    signal.throwIfAborted();
    return hasTurn;
  }

  /** Queues for a turn, which then holds up the next for one gap. @returns false if the signal aborts first. */
  function waitInLine(place: {
    readonly priority: number;
    readonly signal: AbortSignal;
  }): Promise<boolean> {
    return new Promise((resolve) => {
      const turn = async (): Promise<void> => {
        resolve(true);
        await sleep(gapMs());
      };
      line.add(turn, place).catch(() => resolve(false));
    });
  }

  function gapMs(): number {
    return isLimited() ? 1_000 / rate : 0;
  }
}
