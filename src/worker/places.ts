import { createGate } from '../platform/overload.js';
import type { GateLimits } from '../platform/overload.js';

export interface PlaceLimits extends GateLimits {
  /** How long one waits for a place. */
  readonly waitMs: number;
  /** How long one keeps a place at most: whoever was to give it back may have been lost. */
  readonly holdMs: number;
}

/** Places that are taken in one part of a process, in the order of asking, and given back by name in another. */
export function createPlaces(what: string, { waitMs, holdMs, ...limits }: PlaceLimits) {
  const gate = createGate(what, limits);
  const givingBack = new Map<string, () => void>();
  return { take, giveBack };

  /**
   * @param patienceMs how long it waits, where that is less than all may: 0 takes a place that is free.
   * @returns whether it has got a place; not where too many wait, or none came free in time.
   */
  function take(name: string, patienceMs = waitMs): Promise<boolean> {
    return new Promise((resolve) => {
      const hold = (): Promise<void> =>
        new Promise((end) => {
          // Of two that ask for one name, the later keeps it.
          giveBack(name);
          const limit = setTimeout(() => giveBack(name), holdMs).unref();
          givingBack.set(name, () => {
            clearTimeout(limit);
            end();
          });
          resolve(true);
        });
      gate.run(Math.min(patienceMs, waitMs), hold).catch(() => resolve(false));
    });
  }

  /** Does nothing where nobody has a place of this name. */
  function giveBack(name: string): void {
    givingBack.get(name)?.();
    givingBack.delete(name);
  }
}
