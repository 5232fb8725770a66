/** When an open order has lost its money, and so must not be confirmed. */
import { rulesOutRefunds } from './dispute.ts';
import { totalOf } from './money.ts';
import type { PaymentView, ReportedRefund } from './payment-contract.ts';
import { isDashboardRefund } from './payment-view.ts';
import { isLive } from './refund.ts';

/** Why the app itself has requested an order's cancel. */
export const CANCEL_CAUSES = ['payment-refunded', 'payment-disputed'] as const;
export type CancelCause = (typeof CANCEL_CAUSES)[number];

/**
 * A pending refund counts, because its money is on the way.
 *
 * @param counts selects the refunds. An order looks open but has others if its row comes from a backup.
 * @returns undefined while the shop has any of the money.
 */
export function whyMoneyIsGone(
  { amountCharged, providerRefunds, dispute }: PaymentView,
  counts: (refund: ReportedRefund) => boolean = isDashboardRefund,
): CancelCause | undefined {
  if (rulesOutRefunds(dispute)) return 'payment-disputed';
  const refunded = totalOf(providerRefunds.filter(isLive).filter(counts));
  return amountCharged > 0 && refunded >= amountCharged ? 'payment-refunded' : undefined;
}
