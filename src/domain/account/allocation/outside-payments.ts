/** The money that operators return outside the provider. */
import type { Intervention } from '../../../saga/model/index.ts';
import type { ReportedRefund } from '../../payment-contract.ts';
import { paymentStepOf, resolveOf } from '../../payment-steps.ts';
import { refundUnder, sameIn } from '../../payment-view.ts';
import { isLive } from '../../refund.ts';
import { followsOwnCall } from '../facts/older-data.ts';
import type { OrderFacts, OwnRefund } from '../facts/order-facts.ts';
import { providerRefundsOf } from '../facts/payment-record.ts';
import type { PaymentRecord } from '../facts/payment-record.ts';
import { isPaidOutside, termsOf } from '../facts/resolve-terms.ts';
import type { ResolveTerms } from '../facts/resolve-terms.ts';
import { balanceAt } from './balance.ts';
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

/**
 * What operators were told to pay, by the terms of their resolves alone. Unlike in `outsidePaymentsOf`, $10 stay in this
 * list beside the call's late refund. A resolve whose call has ended by itself has told nobody to pay.
 */
export function promisedOutside(
  order: OrderFacts,
  refunds: readonly OwnRefund[],
  record: PaymentRecord | null,
): (OutsidePayment & { readonly refundId?: string })[] {
  const promise = (
    resolve: Intervention | undefined,
    amountOf: (terms: ResolveTerms) => number,
  ): OutsidePayment[] => {
    const terms = termsOf(resolve);
    return resolve && terms?.paidOutside ? [{ amount: amountOf(terms), at: resolve.at }] : [];
  };
  const payment = paymentStepOf(order);
  return [
    ...refunds
      .filter(({ state }) => state === 'resolved')
      .flatMap((own) =>
        promise(own.resolve, (terms) => dueAt(own, terms)).map((one) => ({
          ...one,
          refundId: own.id,
        })),
      ),
    ...(payment?.compensationState === 'resolved'
      ? promise(resolveOf(payment), (terms) => balanceAt(order, terms))
      : []),
    ...(record?.settlements ?? []).flatMap((one) => promise(one, () => one.amount)),
    ...(order.settledRefunds ?? []).map(({ amount, at, refundId }) => ({ amount, at, refundId })),
  ];
}

/** Some stored resolves have no `paidBy`. They pay the whole refund, unless its own call had made it by then. */
function dueAt({ key, amount }: OwnRefund, terms: ResolveTerms): number {
  const sent = refundUnder(key, terms.view);
  if (sent && isLive(sent) && followsOwnCall(terms)) return 0;
  return terms.paidBy?.outside ?? amount;
}
