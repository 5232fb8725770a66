/**
 * Spaces out one worker's calls to one service. A call that keeps getting 429 repeats in a line of its own, because the
 * limit may be about its customer or its endpoint alone. Such calls then neither slow down the others nor take their turns.
 */
import { createRateLimiter } from './rate-limiter.js';
import type { RateLimiter } from './rate-limiter.js';

/** A call that has had this many 429s in a row moves to the other line. */
const SET_ASIDE_AFTER = 3;

/** In the main line. A repeat counts as one that cannot queue. */
const PRIORITIES = { cannotQueue: 2, queued: 1, canQueue: 0 };

/** This many 429s in a row are no bad luck. One call needs more, because it competes with those that are served. */
const STALLED_AFTER = { service: 3, call: 10 };

/** A call that ends elsewhere is never reported here, so the oldest are forgotten. */
const MAX_KEYS = 10_000;

/** 429s in a row. */
interface Streak {
  readonly count: number;
  readonly sinceMs: number;
}

export interface PacedCall {
  readonly key: string;
  /** A service may serve its compensations, and still return only 429 to its steps. */
  readonly isCompensation?: boolean | undefined;
}

export interface Turn {
  readonly key: string;
  /** Whether the call could wait in the overflow queue instead, or has come from there. */
  readonly place: keyof typeof PRIORITIES;
  readonly signal: AbortSignal;
  readonly patienceMs: number;
}

export interface Throttle {
  /** Waits until a task may leave the overflow queue. That is also its call's turn, unless it has had a 429. */
  readonly takePollTurn: (signal: AbortSignal) => Promise<unknown>;
  /** Waits until a call may be sent. @returns false if the turn does not come in time. @throws the signal's reason. */
  readonly takeTurn: (turn: Turn) => Promise<boolean>;
  /** Reports a 429. @param sentMs by `performance.now`. */
  readonly slowDown: (call: PacedCall, sentMs: number) => void;
  /** Reports a response that shows that the service has worked on the call. */
  readonly speedUp: (call: PacedCall) => void;
  /** For how long the service has returned only 429, to all steps or to this call. */
  readonly stalledMs: (key: string) => number;
}

export function createThrottle(): Throttle {
  const [main, aside] = [createRateLimiter(), createRateLimiter()];
  const streaks = new Map<string, Streak>();
  let ofService: Streak | undefined;
  const countOf = (key: string): number => streaks.get(key)?.count ?? 0;
  const lineOf = (key: string): RateLimiter => (countOf(key) < SET_ASIDE_AFTER ? main : aside);

  return {
    takePollTurn: (signal) => main.takeTurn(PRIORITIES.queued, signal),
    async takeTurn({ key, place, signal, patienceMs }) {
      if (lineOf(key) === aside) return aside.takeTurn(-countOf(key), signal, patienceMs);
      if (streaks.has(key)) return main.takeTurn(PRIORITIES.cannotQueue, signal, patienceMs);
      return place === 'queued' || main.takeTurn(PRIORITIES[place], signal, patienceMs);
    },
    slowDown({ key, isCompensation }, sentMs) {
      lineOf(key).slowDown(sentMs);
      if (!isCompensation) ofService = longer(ofService);
      streaks.set(key, longer(streaks.get(key)));
      const [oldest = ''] = streaks.keys();
      if (streaks.size > MAX_KEYS) streaks.delete(oldest);
    },
    speedUp({ key, isCompensation }) {
      lineOf(key).speedUp();
      if (!isCompensation) ofService = undefined;
      streaks.delete(key);
    },
    stalledMs: (key) =>
      Math.max(
        ageOf(ofService, STALLED_AFTER.service),
        ageOf(streaks.get(key), STALLED_AFTER.call),
      ),
  };
}

const longer = (streak: Streak | undefined): Streak => ({
  count: (streak?.count ?? 0) + 1,
  sinceMs: streak?.sinceMs ?? performance.now(),
});

const ageOf = (streak: Streak | undefined, leastCount: number): number =>
  streak !== undefined && streak.count >= leastCount ? performance.now() - streak.sinceMs : 0;
