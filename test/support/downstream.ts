import { ask, send } from './send.ts';
import { tryUntil } from './until.ts';

/** Both services require this token. With Stripe, the payment service must have one. */
export const SERVICE_TOKEN = 'hammer-service';
export const AS_WORKER = { authorization: `Bearer ${SERVICE_TOKEN}` };

export type Operation = 'charge' | 'capture' | 'refund' | 'reserve' | 'release';

/** The format of `PUT /faults` in both services. */
export interface ServiceFault {
  readonly operation: Operation;
  readonly orderId?: string;
  /** Names an order that has no ID yet. */
  readonly description?: string;
  readonly fault: 'error-before' | 'drop-before' | 'drop-after' | 'delay-after' | 'hold';
  readonly times?: number;
  readonly delayMs?: number;
  readonly status?: number;
}

export interface SeenCall {
  readonly operation: Operation;
  readonly key: string;
  readonly orderId: string;
  readonly effect: boolean;
  readonly status: number | null;
  readonly at: string;
}

/** The fault endpoints and the call log of one service. Requests bypass the proxies. */
export interface FaultControl {
  readonly set: (faults: readonly ServiceFault[]) => Promise<boolean>;
  /** Waits until every fault with a `times` limit is used up. @returns false on timeout. */
  readonly usedUp: (timeoutMs: number) => Promise<boolean>;
  readonly release: () => Promise<number>;
  readonly calls: () => Promise<readonly SeenCall[]>;
  /**
   * Applies a fault to every call of its operation until one arrives, and then only to that order.
   *
   * @returns the order's ID, or undefined if no call arrived. The fault is then removed.
   */
  readonly catchOrder: (fault: ServiceFault, timeoutMs: number) => Promise<string | undefined>;
  /** Every call that `calls` has returned so far, including those from before a restart. */
  readonly seen: () => readonly SeenCall[];
}

export function createFaultControl(url: string): FaultControl {
  const headers = AS_WORKER;
  const seen = new Map<string, SeenCall>();
  let setAt = '';
  const calls = async (): Promise<readonly SeenCall[]> => {
    const all = (await ask<SeenCall[]>(`${url}/calls`, { headers })) ?? [];
    // Two calls with one key in the same millisecond count as one, which is enough for coverage.
    for (const call of all) seen.set(`${call.operation} ${call.key} ${call.at}`, call);
    return all;
  };
  const set = async (list: readonly ServiceFault[]): Promise<boolean> => {
    setAt = new Date().toISOString();
    const sent = await send(`${url}/faults`, {
      method: 'PUT',
      headers,
      body: JSON.stringify(list),
    });
    return sent.kind === 'ok' && sent.wire.status === 200;
  };
  const faults = async (): Promise<readonly ServiceFault[] | undefined> =>
    ask<ServiceFault[]>(`${url}/faults`, { headers });
  return {
    calls,
    seen: () => [...seen.values()],
    set,
    usedUp: (timeoutMs) =>
      tryUntil(
        async () =>
          (await faults())?.every(({ times }) => times === undefined || times === 0) ?? false,
        timeoutMs,
      ),
    release: async () => {
      const response = await ask<{ released: number }>(`${url}/faults/release`, {
        method: 'POST',
        headers,
      });
      return response?.released ?? 0;
    },
    catchOrder: async (fault, timeoutMs) => {
      if (!(await set([fault]))) return undefined;
      let orderId: string | undefined;
      await tryUntil(
        async () => {
          const met = (await calls()).find(
            ({ operation, at }) => operation === fault.operation && at >= setAt,
          );
          orderId = met?.orderId;
          return orderId !== undefined;
        },
        timeoutMs,
        60,
      );
      await set(orderId === undefined ? [] : [{ ...fault, orderId }]);
      return orderId;
    },
  };
}
