/**
 * The one account of an order's money. Documents, the API's rules, events and the guard all take it from `accountOf`.
 *
 * A debt is a refund request, the payment of a cancelled order, or a dashboard refund that has failed. A payment is a
 * provider's refund, a dispute, or money that is sent outside. A payment pays a debt only if the debt's own call made it,
 * or an operator says so. Any other payment raises a question.
 */
import { isLive } from '../refund.ts';
import { refundsThatStop } from './allocation/allocate.ts';
import { moneyOf } from './allocation/order-money.ts';
import type { Money } from './allocation/order-money.ts';
import { overpaymentsOf } from './checks/overpaid.ts';
import type { Debt } from './debts/debt.ts';
import { debtOfFailed, debtOfWithdrawn } from './debts/failed-debts.ts';
import { failedRefundsOf } from './debts/failed-refunds.ts';
import type { FailedRefund } from './debts/failed-refunds.ts';
import { booksOf } from './debts/instructions.ts';
import type { Books } from './debts/instructions.ts';
import { debtOfPayment } from './debts/payment-debt.ts';
import type { AnyRefund } from './debts/refund-attempts.ts';
import { debtOfRefund } from './debts/refund-debts.ts';
import type { Overpayment } from './facts/money-actions.ts';
import { isEnded } from './facts/order-facts.ts';
import type { OrderFacts, OwnRefund } from './facts/order-facts.ts';
import type { PaymentRecord } from './facts/payment-record.ts';

export interface Account {
  readonly money: Money;
  readonly failedRefunds: readonly FailedRefund[];
  /** The payment's comes first. A refund that its own call has paid without an operator is left out. */
  readonly debts: readonly Debt[];
  readonly overpaid: readonly Overpayment[];
}

/** @param refundIdOf gives the ID that clients see. */
export function accountOf(
  order: OrderFacts,
  refunds: readonly OwnRefund[],
  record: PaymentRecord | null,
  refundIdOf: (refund: AnyRefund) => string,
): Account {
  const money = moneyOf(order, refunds, record);
  const failedRefunds = failedRefundsOf(order, refunds, record, money, refundIdOf);
  const books = booksOf(order, refunds, record, money);
  const ofPayment = debtOfPayment(books);
  const ofRefunds = debtsOfRefunds(books);
  // A cancelled order's failed refund is a part of its payment's debt.
  const ofFailed = (order.status === 'confirmed' ? failedRefunds : []).map((one) =>
    debtOfFailed(books, one),
  );
  const debts = [...(ofPayment ? [ofPayment] : []), ...ofRefunds, ...ofFailed];
  return { money, failedRefunds, debts, overpaid: overpaymentsOf(books) };
}

/** Holds have drawn on the budget already. Promises draw next, then calls on their way, then retries, oldest first. */
function debtsOfRefunds(books: Books): Debt[] {
  const { order, refunds, record, unused } = books;
  const hasOperator = ({ id, resolve, state }: OwnRefund): boolean =>
    resolve !== undefined ||
    state === 'resolved' ||
    state === 'unknown' ||
    (order.moneyActions ?? []).some(({ refundId }) => refundId === id);
  const listed = refunds.filter(
    (own) =>
      own.isWithdrawn || (own.amount > 0 && isLive(own) && (!isEnded(own) || hasOperator(own))),
  );
  const turnOf = (own: OwnRefund): number => {
    if (own.state !== 'stuck') return isEnded(own) ? 0 : 1;
    return refundsThatStop(own, record, unused).length > 0 ? 3 : 2;
  };
  const debts = new Map(
    listed
      .toSorted((one, other) => turnOf(one) - turnOf(other))
      .map((own) => [own, own.isWithdrawn ? debtOfWithdrawn(own) : debtOfRefund(books, own)]),
  );
  return listed.flatMap((own) => debts.get(own) ?? []);
}
