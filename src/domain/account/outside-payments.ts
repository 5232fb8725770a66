/** The money that operators return outside the provider. */
import type { Intervention } from '../../saga/model/index.ts';
import type { ReportedRefund } from '../payment-contract.ts';
import { isLive, providerRefundsOf, totalOf } from './money-facts.ts';
import type { OrderFacts, OwnRefund, PaymentRecord } from './money-facts.ts';
import { balanceAt, sameIn } from './resolve-covers.ts';
import type { Covers } from './resolve-covers.ts';
import { followsOwnCall, termsOf } from './resolve-terms.ts';

export interface OutsidePayment {
  readonly amount: number;
  readonly at: string;
}

/**
 * It includes what `moneyOf` no longer counts. An operator transfers $10, and the timed-out call then refunds $10 too:
 * `amountRefunded` is $10, but the customer has $20.
 */
export function outsidePaymentsOf(
  order: OrderFacts,
  refunds: readonly OwnRefund[],
  record: PaymentRecord | null,
  covers: Covers,
): OutsidePayment[] {
  const ofRefunds = refunds.flatMap((own) => {
    const cover = covers.refunds.get(own.id);
    // If the call's own $10 has failed since, the order asks whether the operator's $10 was paid.
    if (cover === undefined || (!isLive(own) && cover.byOperator === 0)) return [];
    return paymentOf(cover.resolve, termsOf(cover.resolve)?.paidBy?.outside ?? own.amount);
  });
  const resolve = covers.compensation?.resolve;
  const terms = termsOf(resolve);
  const inDoubt = totalOf(failedLateCompensations(resolve, record));
  return [
    ...ofRefunds,
    ...(terms ? paymentOf(resolve, balanceAt(order, terms) - inDoubt) : []),
    ...covers.settlements.flatMap((one) => paymentOf(one.resolve, one.byOperator)),
  ];
}

/** The compensation's own refunds that have shown after its payment outside, and have then failed. */
export function failedLateCompensations(
  resolve: Intervention | undefined,
  record: PaymentRecord | null,
): ReportedRefund[] {
  const terms = termsOf(resolve);
  if (!terms?.paidOutside || !followsOwnCall(terms)) return [];
  return providerRefundsOf(record).filter(
    (one) => one.isCompensation && !isLive(one) && !sameIn(terms.view, one),
  );
}

const paymentOf = (resolve: Intervention | undefined, amount: number): OutsidePayment[] =>
  resolve && termsOf(resolve)?.paidOutside && amount > 0 ? [{ amount, at: resolve.at }] : [];
