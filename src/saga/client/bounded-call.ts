import type { ConnectionLike } from '@temporalio/client';
import { createGate } from '../runtime/index.js';
import type { Gate } from '../runtime/index.js';
import { withinTimeLimit } from './time-limit.js';

/**
 * 100 calls at once over one connection, each of some milliseconds: more would only wait in the server, and run
 * out of time there. 5,000 wait for their turn, some 10 MB.
 */
const LIMITS = { inFlight: 100, waiting: 5_000 };

const gates = new WeakMap<ConnectionLike, Gate>();

/**
 * Waits up to `limitMs` for a slot, then calls Temporal with that timeout. Health probes use `withinTimeLimit`
 * instead, because they must respond when all slots are taken.
 *
 * @throws Overloaded where it did not get its turn; TemporalTimeout, or what the call threw.
 */
export function boundedCall<T>(
  connection: ConnectionLike,
  limitMs: number,
  call: () => Promise<T>,
): Promise<T> {
  const gate = gates.get(connection) ?? createGate('calls to Temporal', LIMITS);
  gates.set(connection, gate);
  return gate.run(limitMs, () => withinTimeLimit(connection, limitMs, call));
}
