import pLimit from 'p-limit';
import { Overloaded } from '../../postgres/errors.js';

export interface GateLimits {
  /** Calls that may run at once. */
  readonly inFlight: number;
  /** Calls that may wait for a slot. */
  readonly waiting: number;
}

export type Gate = ReturnType<typeof createGate>;

/** Limits concurrency and queue length. It rejects a call if the queue is full, or if its wait times out. */
export function createGate(what: string, { inFlight, waiting }: GateLimits) {
  const limit = pLimit(inFlight);
  return {
    /**
     * @param waitMs how long this call may wait for a slot.
     * @throws Overloaded before `act` is called, or what `act` throws.
     */
    run<T>(waitMs: number, act: () => Promise<T>): Promise<T> {
      if (limit.activeCount + limit.pendingCount >= inFlight + waiting) {
        return Promise.reject(new Overloaded(what));
      }
      return new Promise<T>((resolve, reject) => {
        let gaveUp = false;
        const timer = setTimeout(() => {
          gaveUp = true;
          reject(new Overloaded(what));
        }, waitMs);
        void limit(async () => {
          clearTimeout(timer);
          if (!gaveUp) await act().then(resolve, reject);
        });
      });
    },
  };
}
