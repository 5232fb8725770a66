import type { Connection } from './connection.ts';
import { OrderSagaError } from './errors.ts';
import { withTimeout } from './timing.ts';
import type { CallOptions } from './types.ts';

/** Gives several requests one deadline. @param work returns undefined if its signal is aborted. */
export async function waitFor<T>(
  api: Connection,
  orderId: string,
  options: CallOptions,
  work: (limits: CallOptions) => Promise<T | undefined>,
): Promise<T> {
  return withTimeout(api.timeoutOf(options), options.signal, async (signal) => {
    const limits = { signal, timeoutMs: Infinity, maxRetries: options.maxRetries };
    const result = await work(limits).catch((error: unknown) => {
      if (!signal.aborted) throw error;
    });
    if (result !== undefined) return result;
    const why = options.signal?.aborted ? 'was aborted' : 'timed out';
    const message = `The wait ${why}. The outcome is unknown: read the order ${orderId} later.`;
    const details = { orderId, outcomeUnknown: true, cause: signal.reason as unknown };
    throw new OrderSagaError('outcome-unknown', message, details);
  });
}
