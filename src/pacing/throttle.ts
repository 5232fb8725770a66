/**
 * Decides which of one worker's calls to one service wait for a turn, and in which order. A call that keeps getting 429
 * moves to a second rate limiter, because the limit may be about its customer or its endpoint alone. Such calls then
 * neither slow down the others nor take their turns.
 *
 * A first call needs a turn only while first calls yield, and only if the limit may be about it (`limit-scope.ts`).
 */
import { createLimitScope, customerAmong } from './limit-scope.ts';
import { createRateLimiter } from './rate-limiter.ts';
import type { RateLimiter } from './rate-limiter.ts';
import { createStreaks } from './streaks.ts';
import type { PacedCall, Streaks } from './streaks.ts';

/** The priorities in the main limiter. A retry counts as a call that cannot queue. */
const PRIORITIES = { cannotQueue: 2, queued: 1, canQueue: 0 };

/**
 * The settings for a service whose every call needs a turn, and for one whose retries alone do.
 * The tests in `test/pacing` and `npm run bench -- --limit` show what a change does.
 *
 * - More `turnsPerServed` cause more 429s at a limit. Fewer do not keep up if a share of all calls gets 429.
 * - A call moves to the second limiter after `isolatedAfter` 429s in a row. That must be soon if new calls wait behind it.
 */
const TUNING = {
  allCalls: { turnsPerServed: 1.45, isolatedAfter: 3 },
  retries: { turnsPerServed: 1.1, isolatedAfter: 5 },
};

/** For this long after a compensation's 429, first calls yield to it. They would take the allowance from its retry. */
const YIELD_MS = 2_000;

/**
 * Once the first calls of this many customers have had a 429, and no call was served for `afterMs`, first calls yield
 * for `yieldMs`. They alone could keep a service over a limit that also counts rejected calls.
 */
const UNSERVED = { customers: 5, afterMs: 2_000, yieldMs: 20_000 };

export interface PacingOptions {
  /**
   * Whether a call waits for a turn before it has had a 429 itself. That suits a service that makes several limited
   * calls for one of ours, because half-done work spends its allowance. But new orders then queue behind limited ones.
   */
  readonly pacesFirstCall?: boolean;
}

export interface Turn extends Pick<PacedCall, 'key' | 'subjects'> {
  /** Whether the call could wait in the overflow queue instead, or has just come from there. */
  readonly place: keyof typeof PRIORITIES;
  readonly signal: AbortSignal;
  readonly patienceMs: number;
}

export interface Throttle extends Streaks {
  readonly pacesFirstCall: boolean;
  /** Waits until a task may leave the overflow queue. That is also its call's turn in the main limiter. */
  readonly takePollTurn: (signal: AbortSignal) => Promise<unknown>;
  /** Waits until a call may be sent. @returns false if the turn does not come in time. @throws the signal's reason. */
  readonly takeTurn: (turn: Turn) => Promise<boolean>;
}

export function createThrottle({ pacesFirstCall = false }: PacingOptions = {}): Throttle {
  const { turnsPerServed, isolatedAfter } = TUNING[pacesFirstCall ? 'allCalls' : 'retries'];
  const main = createRateLimiter(turnsPerServed);
  const isolated = createRateLimiter(turnsPerServed);
  const streaks = createStreaks();
  const scope = createLimitScope();
  let unserved: { readonly customers: Set<string>; readonly sinceMs: number } | undefined;
  let yieldsUntilMs = -Infinity;
  const isYielding = (): boolean => performance.now() < yieldsUntilMs;
  const limiterOf = (key: string): RateLimiter =>
    streaks.countOf(key) < isolatedAfter ? main : isolated;

  return {
    ...streaks,
    pacesFirstCall,
    takePollTurn: (signal) => main.takeTurn(PRIORITIES.queued, signal),
    async takeTurn({ key, subjects = [], place, signal, patienceMs }) {
      const rejections = streaks.countOf(key);
      if (limiterOf(key) === isolated) return isolated.takeTurn(-rejections, signal, patienceMs);
      if (place === 'queued') return true;
      if (rejections > 0) return main.takeTurn(PRIORITIES.cannotQueue, signal, patienceMs);
      const needsTurn = pacesFirstCall || (isYielding() && !scope.excludes(subjects));
      return !needsTurn || main.takeTurn(PRIORITIES[place], signal, patienceMs);
    },
    record(call, result) {
      const limiter = limiterOf(call.key);
      if (result === 'served') unserved = undefined;
      else if (!call.isCompensation) recordFirst429(call);
      else if (limiter === main) yieldFor(YIELD_MS);
      limiter.record(result);
      streaks.record(call, result);
    },
  };

  function recordFirst429({ key, subjects = [] }: PacedCall): void {
    if (streaks.countOf(key) > 0) return;
    scope.add(subjects);
    unserved ??= { customers: new Set(), sinceMs: performance.now() };
    const { customers, sinceMs } = unserved;
    if (customers.size < UNSERVED.customers) customers.add(customerAmong(subjects) ?? key);
    const hasLasted = isYielding() || performance.now() - sinceMs >= UNSERVED.afterMs;
    if (hasLasted && customers.size === UNSERVED.customers) yieldFor(UNSERVED.yieldMs);
  }

  function yieldFor(ms: number): void {
    yieldsUntilMs = Math.max(yieldsUntilMs, performance.now() + ms);
  }
}
