import type { ConnectionLike } from '@temporalio/client';
import { within } from '../common/index.js';
import { grpcErrorOf } from './grpc-error.js';

/** Thrown when Temporal gave no answer in time; what was asked may still happen. */
export class TemporalTimeout extends Error {
  constructor(limitMs: number) {
    super(`Temporal gave no answer within ${limitMs} ms.`);
    this.name = 'TemporalTimeout';
  }
}

/** DEADLINE_EXCEEDED of `google.rpc.Code`. */
const PAST_DEADLINE: ReadonlySet<number> = new Set([4]);

/** Calls that were given up and have not noticed yet, by their connection. */
const underWay = new WeakMap<ConnectionLike, Set<Promise<unknown>>>();

/**
 * Calls Temporal for `limitMs` at most.
 *
 * A deadline alone is not kept: the SDK retries calls, and notices a passed deadline only after its backoff.
 *
 * @throws TemporalTimeout, or what the call threw.
 */
export async function withinTimeLimit<T>(
  connection: ConnectionLike,
  limitMs: number,
  call: () => Promise<T>,
): Promise<T> {
  const calling = connection.withDeadline(Date.now() + limitMs, call);
  const calls = underWay.get(connection) ?? new Set();
  underWay.set(connection, calls.add(calling));
  const forget = (): void => void calls.delete(calling);
  calling.then(forget, forget);

  try {
    return await within(limitMs, calling, () => new TemporalTimeout(limitMs));
  } catch (error) {
    // Now and then the deadline is noticed first.
    const cause = grpcErrorOf(error);
    const isLate = cause !== undefined && PAST_DEADLINE.has(cause.code);
    throw isLate ? new TemporalTimeout(limitMs) : error;
  }
}

/**
 * Waits for calls that were given up, before their connection is closed: one that is retried on a closed
 * connection throws where nobody can catch it (SDK 1.24).
 */
export async function callsToEnd(connection: ConnectionLike, limitMs: number): Promise<void> {
  const calls = [...(underWay.get(connection) ?? [])];
  await within(limitMs, Promise.allSettled(calls)).catch(() => undefined);
}
