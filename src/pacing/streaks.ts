/** Counts a service's 429s in a row, to tell a call that will be served later from one that never will. */
import type { Subjects } from './limit-scope.ts';
import type { CallResult } from './rate-limiter.ts';

/** This many 429s in a row are no bad luck. One call needs more, because it competes with those that are served. */
const STALLED_AFTER = { service: 3, call: 10 };

/**
 * If the service serves a call after `min` 429s, it is crowded. Another call's streak may then be bad luck too, up to a
 * length of `max`.
 */
const UNLUCKY = { min: 2, max: 30 };

/** A call that ends elsewhere is never reported here, so the oldest are forgotten. */
const MAX_KEYS = 10_000;

interface Streak {
  readonly count: number;
  readonly sinceMs: number;
}

export interface PacedCall {
  readonly key: string;
  readonly subjects?: Subjects;
  /**
   * True for a compensation, and for a return of stock. A service may serve these calls, and still return only 429 to
   * its steps.
   */
  readonly isCompensation?: boolean | undefined;
}

export interface Streaks {
  readonly record: (call: PacedCall, result: CallResult) => void;
  readonly countOf: (key: string) => number;
  /** For how long the service has returned only 429, to all steps or to this call. */
  readonly stalledMs: (key: string) => number;
}

export function createStreaks(): Streaks {
  const ofCalls = new Map<string, Streak>();
  let ofService: Streak | undefined;
  let unluckyServedAtMs = -Infinity;
  const countOf = (key: string): number => ofCalls.get(key)?.count ?? 0;

  return {
    countOf,
    record: (call, result) => (result === 'limited' ? extend(call) : end(call)),
    stalledMs(key) {
      const ofCallMs = Math.min(
        ageOf(ofCalls.get(key), STALLED_AFTER.call),
        countOf(key) <= UNLUCKY.max ? performance.now() - unluckyServedAtMs : Infinity,
      );
      return Math.max(ofCallMs, ageOf(ofService, STALLED_AFTER.service));
    },
  };

  function extend({ key, isCompensation }: PacedCall): void {
    if (!isCompensation) ofService = longer(ofService);
    ofCalls.set(key, longer(ofCalls.get(key)));
    const [oldest = ''] = ofCalls.keys();
    if (ofCalls.size > MAX_KEYS) ofCalls.delete(oldest);
  }

  function end({ key, isCompensation }: PacedCall): void {
    if (!isCompensation) ofService = undefined;
    if (countOf(key) >= UNLUCKY.min) unluckyServedAtMs = performance.now();
    ofCalls.delete(key);
  }
}

const longer = (streak: Streak | undefined): Streak => ({
  count: (streak?.count ?? 0) + 1,
  sinceMs: streak?.sinceMs ?? performance.now(),
});

const ageOf = (streak: Streak | undefined, leastCount: number): number =>
  streak !== undefined && streak.count >= leastCount ? performance.now() - streak.sinceMs : 0;
