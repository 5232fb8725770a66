/** What a refund request means for an order, and whether it may start. */
import { rulesOutRefunds } from '../../domain/dispute.ts';
import { areSameUnits, withoutUnits } from '../../domain/items.ts';
import { instructionOf } from '../../domain/money-words/debt-words.ts';
import { itemsInWords } from '../../domain/order.ts';
import type { OrderItem } from '../../domain/order.ts';
import { returnsGoods } from '../../domain/refund.ts';
import type { Refund } from '../../domain/refund.ts';
import { debtIn } from '../../orders/store/order-rows.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import { Problem } from '../../platform/http/problem.ts';
import { API_PROBLEMS, invalid } from '../problems.ts';
import { inFieldOrder } from '../schemas/items.ts';

export interface RefundAsked {
  readonly amount?: number;
  readonly replaces?: string;
  readonly restock?: boolean;
  readonly items?: readonly OrderItem[];
}

/** The capabilities of the two services. */
export interface RefundSupport {
  readonly hasRefunds: boolean;
  readonly hasReturns: boolean;
}

/** Fills in what the request leaves open. @param order without this refund, here and below. */
export function refundOf(refundId: string, asked: RefundAsked, order: OrderRow): Refund {
  const replaced = asked.replaces === undefined ? undefined : debtIn(order, asked.replaces);
  const owed = replaced?.left ?? order.money.remainder;
  const { amount = owed, restock = false } = asked;
  const { orderId, currency } = order.input;
  // A release would also take the units of a pending return, which may yet be rejected.
  const isRest = restock && !areSameUnits(order.returnable, order.input.items);
  const items = asked.items ?? (isRest ? order.returnable : undefined);
  return {
    refundId,
    orderId,
    amountMinor: amount,
    currency,
    restock,
    ...(items && { items: inFieldOrder(items) }),
  };
}

/** @returns undefined if the refund may start. */
export function whyNotRefundable(
  asked: RefundAsked,
  refund: Refund,
  order: OrderRow,
  support: RefundSupport,
): Problem | undefined {
  const { orderId, amountMinor, restock } = refund;
  const fields = { orderId };
  // Without an amount and without goods, a request with `restock` is a refund of nothing.
  const isOnlyGoods =
    order.status === 'confirmed' &&
    asked.replaces === undefined &&
    amountMinor === 0 &&
    (asked.amount === 0 || returnsGoods(refund));
  if (isOnlyGoods) return whyNotReturnable(refund, order, support);

  if (!support.hasRefunds) return new Problem(API_PROBLEMS['refunds-not-supported'], { fields });
  const { refundable, amountKept, dispute } = order.money;
  if (order.decision !== null && rulesOutRefunds(dispute))
    return new Problem(API_PROBLEMS['order-disputed'], { fields });
  const notOwed = whyNotReplaceable(asked, refund, order);
  if (notOwed !== undefined) return notOwed;
  if (order.status !== 'confirmed' && amountKept === 0)
    return new Problem(API_PROBLEMS['order-not-refundable'], { fields });
  if (restock && amountKept > 0)
    return invalid('body/restock is not valid for a cancelled order, which has no stock.');
  if (amountMinor === 0 || amountMinor > refundable) {
    return new Problem(API_PROBLEMS['refund-exceeds-charge'], {
      fields: { orderId, refundable },
      detail: `body/amount is more than remains: ${refundable} of ${order.input.amountMinor} can be refunded, counting pending refunds.`,
    });
  }
  return returnsGoods(refund) ? whyNotReturnable(refund, order, support) : undefined;
}

/** $10 has failed, and a colleague has replaced $6 of it: a second refund may replace only $4. */
function whyNotReplaceable(
  asked: RefundAsked,
  { orderId, amountMinor, currency }: Refund,
  order: OrderRow,
): Problem | undefined {
  if (asked.replaces === undefined) return undefined;
  const refused = (reason: string): Problem =>
    new Problem(API_PROBLEMS['refund-not-owed'], {
      detail: `body/replaces ${reason}`,
      fields: { orderId },
    });
  // A cancelled order owes its money as a whole, so its remainder is the cap.
  const hasFailed = order.failedRefunds.some(({ refundId }) => refundId === asked.replaces);
  if (order.status !== 'confirmed' && hasFailed) return undefined;
  const debt = debtIn(order, asked.replaces);
  if (debt === undefined) return refused('is not a failed refund of this order.');
  if (debt.state === 'closed') return refused(`owes nothing. ${instructionOf(debt, currency)}`);
  if (debt.state !== 'failed')
    return refused('has not failed, and its call may still pay. Retry it, or withdraw it first.');
  if (debt.actions.includes('decide'))
    return refused(
      `may be paid already, and waits for an operator. ${instructionOf(debt, currency)}`,
    );
  return amountMinor > debt.left
    ? refused(`still owes ${debt.left}, which is less than the amount ${amountMinor}.`)
    : undefined;
}

function whyNotReturnable(
  { orderId, items }: Refund,
  { returnable }: OrderRow,
  { hasReturns }: RefundSupport,
): Problem | undefined {
  const excess = withoutUnits(items ?? [], returnable);
  if (excess.length > 0 || returnable.length === 0) {
    const flaw =
      excess.length > 0
        ? `body/items exceeds the units that are still out by ${itemsInWords(excess)}`
        : 'body/restock has nothing to return: no unit is still out';
    return new Problem(API_PROBLEMS['restock-exceeds-order'], {
      fields: { orderId, returnable },
      detail: `${flaw}, counting pending returns. No money has moved.`,
    });
  }
  if (items === undefined || hasReturns) return undefined;
  return new Problem(API_PROBLEMS['returns-not-supported'], { fields: { orderId } });
}
