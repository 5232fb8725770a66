/**
 * Implements `Payments` over a `Provider`. It holds no lock and no transaction across a provider call, and continues if
 * its caller disconnects. After any error, a repeat of the call resumes where the last one ended.
 */
import type { Payments } from '../payments.ts';
import { providerUnavailable } from '../problems.ts';
import { capture, charge, read } from './charges.ts';
import { compensate } from './compensation.ts';
import type { Context } from './context.ts';
import { reportFault } from './health.ts';
import { readEntries } from './ledger-entries.ts';
import { findOwner, totals } from './money.ts';
import { StaleRow } from './payment-rows.ts';
import { explainRead } from './provider-errors.ts';
import { createQueue } from './queue.ts';
import type { Recovery } from './recovery.ts';
import { refund } from './refunds.ts';

/** A row changes only a few times in its life. */
const MAX_RESTARTS = 6;

export function createAdapter(context: Context, recovery: Recovery): Payments {
  return {
    charge: queued(
      context,
      (...[chargeKey]) => chargeKey,
      (chargeKey, request, mode, keyDigest) =>
        charge(context, recovery, { ...request, chargeKey, capture: mode, keyDigest }),
    ),
    capture: queued(context, byCharge, (_key, ref) => capture(context, recovery, ref)),
    compensate: queued(context, byCharge, (key, ref) => compensate(context, recovery, key, ref)),
    refund: queued(context, byCharge, (key, request) => refund(context, recovery, key, request)),
    read: (chargeKey) =>
      restarting(context, () => read(context, recovery, chargeKey).catch(explainRead)),
    entries: (orderId) => readEntries(context.pool, orderId),
    findOwner: (objectId) => findOwner(context, objectId),
    totals: (period, cursor) => totals(context, period, cursor).catch(explainRead),
  };
}

const byCharge = (_key: string, ref: { readonly chargeKey: string }): string => ref.chargeKey;

/** Each operation has a queue of its own, so a compensation does not wait for a charge that hangs. */
function queued<Args extends unknown[], Result extends { readonly isFirst: boolean }>(
  context: Context,
  laneOf: (...args: NoInfer<Args>) => string,
  operation: (...args: Args) => Promise<Result>,
): (...args: Args) => Promise<Result> {
  const queue = createQueue<Result>();
  return async (...args) => {
    const work = (): Promise<Result> => restarting(context, () => operation(...args));
    const { result, isShared } = await queue(laneOf(...args), JSON.stringify(args), work);
    return isShared ? { ...result, isFirst: false } : result;
  };
}

async function restarting<T>(context: Context, operation: () => Promise<T>): Promise<T> {
  for (let restarts = 0; restarts <= MAX_RESTARTS; restarts += 1) {
    try {
      return await operation();
    } catch (error) {
      if (!(error instanceof StaleRow)) throw await reportFault(context, error);
    }
  }
  throw providerUnavailable({ detail: 'Other calls keep changing this payment. Repeat the call.' });
}
