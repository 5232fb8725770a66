import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Leases } from '../postgres/leases.ts';

/** The delay after a failure, such as an outage of Postgres. */
const RETRY_MS = 5_000;

/** Node's timers overflow after 24 days. */
const MAX_TIMER_MS = 86_400_000;

export interface LeasedRounds {
  readonly leases: Leases;
  readonly name: string;
  readonly everySeconds: number;
  /** Throws if this process could not finish a round, so that it leaves the lease to the others. */
  readonly checkReady: () => Promise<unknown>;
  /** @param signal aborts when the rounds are stopped. */
  readonly round: (signal: AbortSignal) => Promise<unknown>;
  readonly onError: (error: unknown) => void;
}

/**
 * Runs a round at each interval in one of the processes that call this, until the signal aborts. The others wake when
 * the lease expires, so a dead or slow holder delays nothing. The lease only saves work: rounds must be safe to overlap.
 */
export async function keepLeasedRounds(
  { leases, name, everySeconds, checkReady, round, onError }: LeasedRounds,
  signal: AbortSignal,
): Promise<void> {
  const everyMs = everySeconds * 1_000;
  while (!signal.aborted) {
    const dueMs = await takeTurn().catch((error: unknown) => {
      if (!signal.aborted) onError(error);
      return performance.now() + Math.min(everyMs, RETRY_MS);
    });
    const waitMs = Math.min(Math.max(dueMs - performance.now(), 0), MAX_TIMER_MS);
    await sleep(Math.ceil(waitMs) + 1, undefined, { signal }).catch(() => undefined);
  }

  /** @returns when the lease expires. */
  async function takeTurn(): Promise<number> {
    await checkReady();
    const { isTaken, leftMs } = await leases.take(name, everySeconds);
    const dueMs = performance.now() + leftMs;
    if (isTaken && !signal.aborted) await runRound();
    return dueMs;
  }

  /** Each round has its own signal: Temporal's client keeps every call and its response for as long as the signal lives. */
  async function runRound(): Promise<void> {
    const own = new AbortController();
    setMaxListeners(0, own.signal);
    const abort = (): void => own.abort(signal.reason);
    signal.addEventListener('abort', abort);
    try {
      await round(own.signal);
    } finally {
      signal.removeEventListener('abort', abort);
    }
  }
}
