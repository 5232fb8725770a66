/** What is left of the charge. */
import { amountDisputed } from '../../dispute.ts';
import { totalOf } from '../../money.ts';
import { isKnownCharged } from '../../payment-steps.ts';
import { isLive } from '../../refund.ts';
import type { OrderFacts } from '../facts/order-facts.ts';
import type { ResolveTerms } from '../facts/resolve-terms.ts';

/** The provider's balance of a payment at a resolve, without the money that was pending or disputed. */
export function balanceAt(order: OrderFacts, { view, paidOutside }: ResolveTerms): number {
  const isCharged = isKnownCharged(order.steps ?? []) || (view === null && paidOutside);
  const charged = view?.amountCharged || (isCharged ? order.input.amountMinor : 0);
  return Math.max(
    0,
    charged - totalOf(view?.providerRefunds.filter(isLive) ?? []) - amountDisputed(view?.dispute),
  );
}
