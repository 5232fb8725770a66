import type { Operation } from './faults.ts';

/** A received call, whatever its result. */
export interface Call {
  readonly operation: Operation;
  readonly key: string;
  readonly orderId: string;
  /** Whether this call wrote a ledger entry. A repeat, a rejection and a dropped call do not. */
  effect: boolean;
  /** Null until the response is sent. It stays null if the connection was cut. */
  status: number | null;
  /** When it arrived, ISO 8601. */
  readonly at: string;
}

/** A full log takes about 30 MB, enough for an hour of load tests. At the limit, the oldest tenth is dropped. */
const MAX_CALLS = 100_000;

export type CallLog = ReturnType<typeof createCallLog>;

/**
 * Logs the calls since the process started, in order of arrival. The ledger has only effects, and this log has every
 * attempt. It exists for tests and diagnosis, so it is bounded and kept in memory.
 *
 * @param maxCalls at least 10.
 */
export function createCallLog(maxCalls: number = MAX_CALLS) {
  const calls: Call[] = [];
  return {
    /** @returns the entry. The caller fills in `effect` and `status`. */
    record(operation: Operation, key: string, orderId: string): Call {
      if (calls.length >= maxCalls) calls.splice(0, Math.ceil(maxCalls / 10));
      const at = new Date().toISOString();
      const call: Call = { operation, key, orderId, effect: false, status: null, at };
      calls.push(call);
      return call;
    },

    /** @param orderId undefined for every order. */
    list(orderId: string | undefined): readonly Call[] {
      return orderId === undefined ? calls : calls.filter((call) => call.orderId === orderId);
    },
  };
}
