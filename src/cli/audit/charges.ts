import type { OrderRow } from '../../orders/store/order-rows.ts';
import { chargeEvidenceOf, chargePath } from '../evidence/charge.ts';
import type { ChargeEvidence } from '../evidence/evidence.ts';
import { parsedFrom } from '../read-from.ts';
import { DEFAULT_RATE } from './options.ts';
import { FailedRead } from './retrying-reader.ts';
import type { Read } from './retrying-reader.ts';
import { listPayments } from './listed-payments.ts';

/**
 * @returns evidence with an `error` if only this payment cannot be read.
 * @throws CommandFailure if the service or its provider is down.
 */
export type ReadCharge = (order: OrderRow) => Promise<ChargeEvidence>;

/** These are about the caller, and not about one payment. */
const OF_CALLER = new Set([401, 403, 429]);

/** After this many unreadable payments in a row, the cause is not in any one of them. */
const MAX_IN_A_ROW = 20;

/** @param givenRate the most charges to read per second. Undefined limits only a service that has a provider. */
export function createChargeReader(read: Read, givenRate: number | undefined): ReadCharge {
  let rate = givenRate;
  let inARow = 0;

  /** A list of one second proves that the provider responds. */
  const isProviderUp = (): Promise<boolean> => {
    const to = new Date();
    return listPayments(read, { from: new Date(to.getTime() - 1_000), to }, () =>
      Promise.resolve(),
    );
  };

  return async ({ id, tenant }) => {
    try {
      const json = await read(chargePath(id), rate === undefined ? 0 : 1_000 / rate, tenant);
      const charge = parsedFrom('payment', () => chargeEvidenceOf(json));
      // Only a provider gives a payment an ID of its own.
      if (charge.paymentId !== undefined) rate ??= DEFAULT_RATE;
      inARow = 0;
      return charge;
    } catch (error) {
      if (!(error instanceof FailedRead) || OF_CALLER.has(error.httpStatus)) throw error;
      inARow += 1;
      if (inARow > MAX_IN_A_ROW || !(await isProviderUp())) throw error;
      return { refunds: [], error: error.reason };
    }
  };
}
