import { amountDisputed } from './dispute.ts';
import { totalOf } from './account/facts/order-facts.ts';
import type { PaymentView } from './payment-contract.ts';

/** What the provider shows of one payment, in minor units. */
export interface Amounts {
  readonly charged: number;
  /** The refunds that have succeeded. */
  readonly refunded: number;
  /** What an open or lost dispute has taken back. */
  readonly disputed: number;
}

export const netOf = ({ charged, refunded, disputed }: Amounts): number =>
  charged - refunded - disputed;

export const amountsOfView = (view: PaymentView): Amounts => ({
  charged: view.amountCharged,
  refunded: totalOf(view.providerRefunds.filter(({ status }) => status === 'succeeded')),
  disputed: amountDisputed(view.dispute),
});
