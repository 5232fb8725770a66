import { rulesOutRefunds } from '../../domain/dispute.js';
import type { Refund } from '../../domain/refund.js';
import type { OrderRow } from '../../orders/store/order-rows.js';
import { refundStatusOf } from '../../orders/store/refund-rows.js';
import type { RefundRow } from '../../orders/store/refund-rows.js';
import { Problem } from '../../platform/http/problem.js';
import { PROTOCOL_PROBLEMS } from '../../platform/http/protocol-problems.js';
import { API_PROBLEMS, UNTIL_UPGRADE } from '../problems.js';

/**
 * @param order with the money of `others`, its other refunds.
 * @returns undefined if the refund may start.
 */
export function whyNotRefundable(
  { orderId, amountMinor, restock }: Refund,
  order: OrderRow,
  others: readonly RefundRow[],
  { isSupported, isUpgraded }: Readonly<Record<'isSupported' | 'isUpgraded', boolean>>,
): Problem | undefined {
  const fields = { orderId };
  const unsupported = API_PROBLEMS['refunds-not-supported'];
  if (!isSupported) return new Problem(unsupported, { fields });
  if (!isUpgraded)
    return new Problem(unsupported, { fields, detail: `Refunds are off ${UNTIL_UPGRADE}` });
  const { remainder: refundable, amountKept, amountPending, dispute } = order.money;
  if (order.decision !== null && rulesOutRefunds(dispute))
    return new Problem(API_PROBLEMS['order-disputed'], { fields });
  if (order.status !== 'confirmed' && amountKept === 0)
    return new Problem(API_PROBLEMS['order-not-refundable'], { fields });
  if (restock && amountKept > 0) {
    return new Problem(PROTOCOL_PROBLEMS['validation-failed'], {
      detail: 'body/restock is not valid for a cancelled order, which holds no stock.',
    });
  }

  if (refundable === 0 || amountMinor === 0 || amountMinor > refundable) {
    return new Problem(API_PROBLEMS['refund-exceeds-charge'], {
      fields: { orderId, refundable },
      detail: `body/amount is more than remains: ${refundable} of ${order.input.amountMinor} can be refunded, counting pending refunds.`,
    });
  }
  const isAnyPending =
    amountPending > 0 || others.some((other) => refundStatusOf(other) === 'pending');
  if (!restock || (amountMinor === refundable && !isAnyPending)) return undefined;
  const why = isAnyPending
    ? 'another refund is pending'
    : `${refundable - amountMinor} would remain`;
  return new Problem(PROTOCOL_PROBLEMS['validation-failed'], {
    detail: `body/restock is valid only if nothing remains charged afterwards, but ${why}.`,
  });
}
