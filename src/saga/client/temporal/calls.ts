/** Gives every call to Temporal a slot and a timeout. */
import type { Client, ConnectionLike } from '@temporalio/client';
import pLimit from 'p-limit';
import { within } from '../../../util/within.ts';
import { Overloaded } from '../../postgres/errors.ts';
import { EngineUnavailable, isPastDeadline, isTransient, TemporalTimeout } from './errors.ts';

interface GateLimits {
  /** Calls that may run at once. */
  readonly inFlight: number;
  /** Calls that may wait for a slot. */
  readonly waiting: number;
}

type Gate = ReturnType<typeof createGate>;

/** A client must get its 503 while Temporal hangs. The call may still take effect. */
const CALL_TIMEOUT_MS = 5_000;

/**
 * These limits apply per connection. More calls in flight would only queue in the server and time out. The queue takes
 * about 10 MB.
 */
const CALL_LIMITS = { inFlight: 100, waiting: 5_000 };

/** An operator's action does not depend on Temporal, so it does not wait long for it. */
const OPERATOR_WAIT_MS = 3_000;

const gates = new WeakMap<ConnectionLike, Gate>();

/** Includes the calls that have timed out, but that the SDK is still retrying. */
const openCalls = new WeakMap<ConnectionLike, Set<Promise<unknown>>>();

/**
 * Waits for a slot, then calls Temporal. The wait and the call each have a timeout.
 *
 * @throws EngineUnavailable if there was no usable response in time, or what the call threw.
 */
export async function callEngine<T>({ connection }: Client, call: () => Promise<T>): Promise<T> {
  const gate = gates.get(connection) ?? createGate('calls to Temporal', CALL_LIMITS);
  gates.set(connection, gate);
  try {
    return await gate.run(CALL_TIMEOUT_MS, () =>
      withinTimeLimit(connection, CALL_TIMEOUT_MS, call),
    );
  } catch (error) {
    throw error instanceof Overloaded || isTransient(error) ? new EngineUnavailable(error) : error;
  }
}

/**
 * Calls Temporal with a timeout. It takes no slot, so a health probe still responds when all slots are taken.
 * A gRPC deadline alone is not enough: the SDK retries calls, and notices the deadline only after its backoff.
 *
 * @throws TemporalTimeout, or what the call threw.
 */
export async function withinTimeLimit<T>(
  connection: ConnectionLike,
  limitMs: number,
  call: () => Promise<T>,
): Promise<T> {
  const calling = connection.withDeadline(Date.now() + limitMs, call);
  const calls = openCalls.get(connection) ?? new Set();
  openCalls.set(connection, calls.add(calling));
  const forget = (): void => void calls.delete(calling);
  calling.then(forget, forget);

  try {
    return await within(limitMs, calling, () => new TemporalTimeout(limitMs));
  } catch (error) {
    // The gRPC deadline can fire before the timer.
    throw isPastDeadline(error) ? new TemporalTimeout(limitMs) : error;
  }
}

/**
 * Waits up to `limitMs` for the calls of `withinTimeLimit` to end. Call it before closing the connection: SDK 1.28
 * retries from a timer, and a retry on a closed connection throws an uncaught exception.
 */
export async function callsToEnd(connection: ConnectionLike, limitMs: number): Promise<void> {
  const calls = [...(openCalls.get(connection) ?? [])];
  await within(limitMs, Promise.allSettled(calls)).catch(() => undefined);
}

/** Waits for work that an operator's action can do without. The reconciler repeats it, and logs an error that lasts. */
export const succeedsInTime = (work: Promise<unknown>): Promise<boolean> =>
  within(OPERATOR_WAIT_MS, work).then(
    () => true,
    () => false,
  );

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
