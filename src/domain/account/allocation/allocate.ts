/** Which of the dashboard refunds' money pays no debt yet. */
import { decidedPartOf } from '../facts/money-actions.ts';
import { dashboardRefundsFor, isEnded, isLive, refundUnder } from '../facts/order-facts.ts';
import type { OrderFacts, OwnRefund, PaymentRecord } from '../facts/order-facts.ts';
import type { ReportedRefund } from '../../payment-contract.ts';
import { coversOf, restOf } from './resolve-covers.ts';

/** A resolve that has taken effect becomes final once no attempt is in flight. */
export function asIfFinal(own: OwnRefund): OwnRefund {
  const { state, hold } = own;
  const resolve = own.resolve ?? (hold?.terms && { ...hold, action: 'resolve' as const });
  return state === 'stuck' && resolve ? { ...own, state: 'resolved', resolve } : own;
}

/** What is left of a dashboard refund after resolves and decisions. Of $12, a resolve of $10 leaves $2. */
export type Unused = (refund: ReportedRefund) => number;

export function unusedIn(
  order: OrderFacts,
  refunds: readonly OwnRefund[],
  record: PaymentRecord | null,
): Unused {
  const covers = [...coversOf(order, refunds.map(asIfFinal), record).refunds.values()];
  return (one) => Math.max(0, restOf(one, covers) - decidedPartOf(order.moneyActions, one.id));
}

/** The live dashboard refunds that a resolve of an open own one could take. */
export function refundsToJoin(own: OwnRefund, record: PaymentRecord | null): ReportedRefund[] {
  const sent = refundUnder(own.key, record?.view);
  const isOpen = own.amount > 0 && isLive(own) && !isEnded(own);
  return isOpen && !(sent && isLive(sent)) ? dashboardRefundsFor(own, record).filter(isLive) : [];
}

/**
 * They also keep it from being sent, unless they are used up. $10 and $5 are stuck, and a dashboard refund of $10 pays
 * the resolve of the $10: the $5 may be sent. A repeat of a sent refund only asks for its state.
 */
export const refundsThatStop = (
  own: OwnRefund,
  record: PaymentRecord | null,
  unused: Unused,
): ReportedRefund[] =>
  refundUnder(own.key, record?.view)
    ? []
    : refundsToJoin(own, record).filter((one) => unused(one) > 0);
