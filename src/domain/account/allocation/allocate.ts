/** Which of the dashboard refunds' money pays no debt yet. */
import type { ReportedRefund } from '../../payment-contract.ts';
import { refundUnder } from '../../payment-view.ts';
import { isLive } from '../../refund.ts';
import { decidedPartOf } from '../facts/money-actions.ts';
import { asIfFinal, dashboardRefundsFor, isEnded } from '../facts/order-facts.ts';
import type { OrderFacts, OwnRefund } from '../facts/order-facts.ts';
import type { PaymentRecord } from '../facts/payment-record.ts';
import { coversOf, restOf } from './resolve-covers.ts';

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
