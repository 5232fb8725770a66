import type { Call, Connection } from './connection.ts';
import { orderPath, refundPath } from './paths.ts';
import type { Refund } from './schemas.ts';
import { backoffMs, DEFAULT_WAIT_SECONDS, pause } from './timing.ts';
import type { ApiResponse, CallOptions } from './types.ts';
import { waitFor } from './wait-for.ts';

const readCall = (orderId: string, refundId: string): Call<Refund> => ({
  path: refundPath(orderId, refundId),
  read: ({ status, json }) =>
    status === 200 && json['refundId'] === refundId ? (json as Refund) : undefined,
});

export class Refunds {
  readonly #api: Connection;

  constructor(api: Connection) {
    this.#api = api;
  }

  async get(orderId: string, refundId: string, options: CallOptions = {}): Promise<Refund> {
    return this.#api.call(readCall(orderId, refundId), options);
  }

  /** An order's refunds, oldest first. */
  async list(orderId: string, options: CallOptions = {}): Promise<readonly Refund[]> {
    return this.#list(`${orderPath(orderId)}/refunds`, options);
  }

  /** At most 100 refunds that need an operator: the stuck ones, and then the failed ones that are owed. */
  async needingAttention(options: CallOptions = {}): Promise<readonly Refund[]> {
    return this.#list('/refunds/needing-attention', options);
  }

  /** Waits until the refund has `succeeded` or `failed`. */
  async wait(orderId: string, refundId: string, options: CallOptions = {}): Promise<Refund> {
    const call = { ...readCall(orderId, refundId), waitSeconds: DEFAULT_WAIT_SECONDS };
    return waitFor(this.#api, orderId, options, async (limits) => {
      for (let reads = 0; !limits.signal?.aborted; reads += 1) {
        const nextAtMs = performance.now() + Math.max(backoffMs(reads), 1_000);
        const refund = await this.#api.call(call, limits);
        if (refund.status !== 'pending') return refund;
        // The API may not have waited, as for a refund that was made at the provider.
        await pause(Math.max(nextAtMs - performance.now(), 0), limits.signal);
      }
      return undefined;
    });
  }

  async #list(path: string, options: CallOptions): Promise<readonly Refund[]> {
    const read = ({ status, json: { refunds } }: ApiResponse): Refund[] | undefined =>
      status === 200 && Array.isArray(refunds) ? refunds : undefined;
    return this.#api.call({ path, read }, options);
  }
}
