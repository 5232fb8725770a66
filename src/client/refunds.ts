import type { Connection } from './connection.js';
import { orderPath, refundPath } from './paths.js';
import type { Refund } from './schemas.js';
import { backoffMs, pause } from './timing.js';
import type { ApiResponse, CallOptions } from './types.js';
import { waitFor } from './wait-for.js';

export class Refunds {
  readonly #api: Connection;

  constructor(api: Connection) {
    this.#api = api;
  }

  async get(orderId: string, refundId: string, options: CallOptions = {}): Promise<Refund> {
    const read = ({ status, json }: ApiResponse): Refund | undefined =>
      status === 200 && json['refundId'] === refundId ? (json as Refund) : undefined;
    return this.#api.call({ path: refundPath(orderId, refundId), read }, options);
  }

  /** An order's refunds, oldest first. */
  async list(orderId: string, options: CallOptions = {}): Promise<readonly Refund[]> {
    return this.#list(`${orderPath(orderId)}/refunds`, options);
  }

  /** The oldest 100 refunds that need an operator. */
  async needingAttention(options: CallOptions = {}): Promise<readonly Refund[]> {
    return this.#list('/refunds/needing-attention', options);
  }

  /** Waits until the refund has `succeeded` or `failed`. */
  async wait(orderId: string, refundId: string, options: CallOptions = {}): Promise<Refund> {
    return waitFor(this.#api, orderId, options, async (limits) => {
      for (let reads = 0; !limits.signal?.aborted; reads += 1) {
        const refund = await this.get(orderId, refundId, limits);
        if (refund.status !== 'pending') return refund;
        await pause(Math.max(backoffMs(reads), 1_000), limits.signal);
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
