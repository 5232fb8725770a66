/** When a resolve of money may have `paidOutside`. The account decides, and this says why. */
import type { Debt, Due } from '../../domain/account/index.ts';
import { formatMoney } from '../../domain/money.ts';
import { instructionOf } from '../../domain/money-words/debt-words.ts';
import { paymentWarning } from '../../domain/money-words/money-statement.ts';
import { partialCaptureAdvice } from '../../domain/partial-capture.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import { Problem } from '../../platform/http/problem.ts';
import { API_PROBLEMS } from '../problems.ts';

export const NO_MONEY = 'This step returns no money.';

const CHARGE_UNKNOWN =
  "The payment could not be read, so it is unknown what the provider has charged. Look it up in the provider's dashboard, refund any charge there, and resolve it as returned through the provider.";

/** The detail's first sentence is for programs, and the reason for people. @param unless what the body lacks. */
export const outsideRefused = ({ id: orderId }: OrderRow, reason: string, unless = ''): Problem =>
  new Problem(API_PROBLEMS['paid-outside-refused'], {
    detail: `body/paidOutside is refused${unless}, and nothing was stored. ${reason}`,
    fields: { orderId },
  });

export interface Outside {
  /** What this resolve leaves due of a stuck refund. It may name refunds that are other money. */
  readonly due?: Due | undefined;
  /** What the operator means to pay. */
  readonly amount?: number | undefined;
  /** Whether the operator is known to have seen what is due. */
  readonly isTold: boolean;
  readonly isStale: boolean;
}

/**
 * Outside pays only what is due, and only an operator who knows that amount. $10 is stuck, and the dashboard shows $7:
 * the resolve must say $3.
 *
 * @throws Problem if nothing may be paid, or another amount.
 */
export function amountPaidOutside(order: OrderRow, debt: Debt, outside: Outside): number {
  const { due, amount, isTold } = outside;
  const amountDue = due ? due.amountOutside : debt.amountDue;
  if (!amountDue) throw outsideRefused(order, whyNothingIsDue(order, debt, outside));
  if (amount === amountDue || (amount === undefined && (isTold || amountDue === debt.amount)))
    return amountDue;
  const money = (minor: number): string => formatMoney(minor, order.input.currency);
  const parts = due?.paidBy?.refunds.map(({ id }) => id) ?? [];
  const counted = parts.length > 0 ? `, if ${parts.join(', ')} is this refund’s money` : '';
  throw outsideRefused(
    order,
    `${money(amountDue)} of ${money(debt.amount)} is due${counted}.`,
    ` without the amount ${amountDue}`,
  );
}

function whyNothingIsDue(order: OrderRow, debt: Debt, { due, isStale }: Outside): string {
  const { allocation, partialCapture, money, input } = order;
  const { refundId, state, left } = debt;
  if (state === 'failed' || state === 'closed') return instructionOf(debt, input.currency);
  if (refundId === undefined && partialCapture) return partialCaptureAdvice(partialCapture, false);
  const ids = [...debt.paidBy, ...(due?.paidBy?.refunds ?? [])].flatMap(({ id }) => id ?? []);
  const related = allocation.reported.filter(({ id }) => !refundId || ids.includes(id));
  const warning = paymentWarning(related, money.dispute, input.currency);
  if (warning !== undefined) return warning;
  if (refundId === undefined)
    return isStale ? CHARGE_UNKNOWN : 'The provider has no money of this order.';
  // Without a view, only the refund's own call says that it is pending.
  if (left === 0 && ids.length === 0)
    return 'The refund is pending at the provider. Retry it for its result.';
  return ids.length > 0
    ? `The provider has paid this refund as ${[...new Set(ids)].join(', ')}, unless that is other money. Do not pay it again: resolve it as returned through the provider.`
    : 'Nothing of the charge is left to return.';
}
