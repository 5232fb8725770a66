/** The payments outside the provider, as movements count them. */
import type { Intervention } from '../../../saga/model/index.ts';
import { paymentStepOf, resolveOf } from '../../payment-steps.ts';
import { refundUnder } from '../../payment-view.ts';
import { isLive } from '../../refund.ts';
import { balanceAt } from '../allocation/balance.ts';
import type { OutsidePayment } from '../allocation/outside-payments.ts';
import { followsOwnCall } from '../facts/older-data.ts';
import type { OrderFacts, OwnRefund } from '../facts/order-facts.ts';
import type { PaymentRecord } from '../facts/payment-record.ts';
import { termsOf } from '../facts/resolve-terms.ts';
import type { ResolveTerms } from '../facts/resolve-terms.ts';

/**
 * What operators were told to pay, by the terms of their resolves alone. Unlike in `outsidePaymentsOf`, $10 stay in
 * this list beside the call's late refund. A resolve whose call has ended by itself has told nobody to pay.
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
