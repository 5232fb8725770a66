/** The money that operators return outside the provider. */
import type { Intervention } from '../../../saga/model/index.ts';
import type { ReportedRefund } from '../../payment-contract.ts';
import { sameIn } from '../../payment-view.ts';
import { providerRefundsOf } from '../facts/payment-record.ts';
import type { PaymentRecord } from '../facts/payment-record.ts';
import { isPaidOutside, termsOf } from '../facts/resolve-terms.ts';
import { listOf } from './resolve-covers.ts';
import type { Covers } from './resolve-covers.ts';

export interface OutsidePayment {
  readonly amount: number;
  readonly at: string;
}

/**
 * An operator takes on $10, and the timed-out call then refunds $10 too. Nobody knows whether the transfer was made, so
 * it is left out here, as in `amountRefunded`. The order is `overpaid` instead.
 */
export const outsidePaymentsOf = (covers: Covers): OutsidePayment[] =>
  listOf(covers).flatMap(({ resolve, byOperator: amount }) =>
    resolve && isPaidOutside(resolve) && amount > 0 ? { amount, at: resolve.at } : [],
  );

/** The compensation's own refunds that have shown after it was resolved as paid outside. */
export function lateCompensations(
  resolve: Intervention | undefined,
  record: PaymentRecord | null,
): ReportedRefund[] {
  const terms = termsOf(resolve);
  if (!terms?.paidOutside) return [];
  return providerRefundsOf(record).filter((one) => one.isCompensation && !sameIn(terms.view, one));
}
