/**
 * What is left of the charge. Each amount here starts from `balanceAt`.
 *
 * `Money.remainder` is no balance, because it also sets aside what open refunds and promises will return. Of $45, a
 * stuck $10 leaves a balance of $45 and a remainder of $35.
 */
import { amountDisputed } from '../../dispute.ts';
import { totalOf } from '../../money.ts';
import type { ReportedRefund } from '../../payment-contract.ts';
import { isKnownCharged } from '../../payment-steps.ts';
import { refundUnder } from '../../payment-view.ts';
import { isLive } from '../../refund.ts';
import type { Facts, OrderFacts } from '../facts/order-facts.ts';
import type { ResolveTerms } from '../facts/resolve-terms.ts';

export interface Balance {
  /** The charge, less live refunds, the dispute and payments outside. All instructions together ask for no more. */
  readonly current: number;
  /** The same by the view alone, and Infinity without one. A hold ends only with what a read has shown. */
  readonly shown: number;
  /** What the provider has not refunded. A compensation could still send it, once a dispute is won. */
  readonly unrefunded: number;
}

export function balanceOf(
  { order, refunds, record }: Facts,
  matched: ReadonlyMap<string, ReportedRefund>,
  paidOutside: number,
): Balance {
  const view = record?.view ?? null;
  const left = balanceAt(order, { view, paidOutside: true }) - paidOutside;
  // A call can end after the view was read.
  const paidSince = refunds.filter(
    (own) => own.state === 'done' && isLive(own) && !refundUnder(own.key, view),
  );
  const failedSince = refunds.filter(({ id, key }) => {
    const sent = refundUnder(key, view);
    return sent && isLive(sent) && matched.get(id)?.status === 'failed';
  });
  return {
    current: Math.max(0, left - totalOf(paidSince) + totalOf(failedSince)),
    shown: view ? Math.max(0, left) : Infinity,
    unrefunded: balanceAt(order, { view: view && { ...view, dispute: null } }),
  };
}

/** The provider's balance of a payment at a resolve, without the money that was pending or disputed. */
export function balanceAt(order: OrderFacts, { view, paidOutside }: ResolveTerms): number {
  const isCharged = isKnownCharged(order.steps ?? []) || (view === null && paidOutside);
  const charged = view?.amountCharged || (isCharged ? order.input.amountMinor : 0);
  return Math.max(
    0,
    charged - totalOf(view?.providerRefunds.filter(isLive) ?? []) - amountDisputed(view?.dispute),
  );
}
