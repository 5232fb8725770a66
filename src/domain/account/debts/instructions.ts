/** What the rules of all debts share. */
import { rulesOutRefunds } from '../../dispute.ts';
import type { Doubt, Next } from './debt.ts';
import { doubtField } from './debt.ts';
import { asIfFinal, unusedIn } from '../allocation/allocate.ts';
import type { Unused } from '../allocation/allocate.ts';
import { isLive, refundUnder, totalOf } from '../facts/order-facts.ts';
import type { OrderFacts, OwnRefund, PaymentRecord } from '../facts/order-facts.ts';
import type { Money } from '../allocation/order-money.ts';
import { outsidePaymentsOf } from '../allocation/outside-payments.ts';
import type { OutsidePayment } from '../allocation/outside-payments.ts';
import { balanceAt, coversOf } from '../allocation/resolve-covers.ts';
import type { Cover } from '../allocation/resolve-covers.ts';
import { isPaidOutside, termsOf } from '../facts/resolve-terms.ts';

export interface Books {
  readonly order: OrderFacts;
  readonly refunds: readonly OwnRefund[];
  readonly record: PaymentRecord | null;
  readonly money: Money;
  readonly unused: Unused;
  readonly outside: readonly OutsidePayment[];
  /** Whether a dispute rules out refunds. */
  readonly isDisputed: boolean;
  /**
   * What instructions may still ask for. Each takes its amount off, so together they never return more than the charge.
   * Of $45, a dashboard refund of $30 and a hold of $10 leave $5, so a stuck $10 is not retried.
   */
  budget: number;
}

export function booksOf(
  order: OrderFacts,
  refunds: readonly OwnRefund[],
  record: PaymentRecord | null,
  money: Money,
): Books {
  const outside = outsidePaymentsOf(coversOf(order, refunds.map(asIfFinal), record));
  const view = record?.view ?? null;
  // A call can end after the view was read.
  const paidSince = refunds.filter(
    (own) => own.state === 'done' && isLive(own) && !refundUnder(own.key, view),
  );
  const failedSince = refunds.filter(({ id, key }) => {
    const sent = refundUnder(key, view);
    return sent && isLive(sent) && money.matched.get(id)?.status === 'failed';
  });
  const balance =
    balanceAt(order, { view, paidOutside: true }) - totalOf(paidSince) + totalOf(failedSince);
  return {
    order,
    refunds,
    record,
    money,
    unused: unusedIn(order, refunds, record),
    outside,
    isDisputed: rulesOutRefunds(money.dispute),
    budget: Math.max(0, balance - totalOf(outside) - totalOf([...money.dues.values()])),
  };
}

/** Takes an amount off the budget. @returns as much of it as there was. */
export function draw(books: Books, wanted: number): number {
  const amount = Math.min(wanted, books.budget);
  books.budget -= amount;
  return amount;
}

/** Nothing is left to return. */
export const nothingLeft = ({ isDisputed }: Books): Next => ({
  do: 'nothing',
  because: isDisputed ? 'disputed' : 'paid',
});

/**
 * What follows a resolve that counts on its operator's word. Money outside is taken on permanently. A promise to refund $10
 * at the provider shrinks to $4 if the provider has only $4 left.
 */
export function takenOn(
  books: Books,
  { resolve, byOperator }: Pick<Cover, 'resolve' | 'byOperator'>,
  doubt: Doubt | undefined,
  checkFirst: readonly string[] = [],
): Next {
  const isOutside = isPaidOutside(resolve);
  const amount = isOutside ? byOperator : draw(books, byOperator);
  if (amount === 0) return nothingLeft(books);
  const payable = {
    amount,
    way: isOutside || books.isDisputed ? 'outside' : 'dashboard',
    checkFirst,
    ...doubtField(doubt ?? (termsOf(resolve)?.isStale && 'read')),
  } as const;
  // A restore has lost the call's result, or its resolve.
  if (resolve === undefined) return { do: 'pay', doubt: 'call', ...payable };
  return { do: 'taken-on', ...payable, who: resolve.who, at: resolve.at };
}

/**
 * The refunds that were requested after a debt, and name none. $10 is stuck, and support refunds $10 again: a retry
 * would make it $20. One that is stuck itself has paid nothing, and gets this check in its turn.
 */
export function laterRefunds({ order, refunds, record }: Books, since: Date): string[] {
  const decided = (order.moneyActions ?? []).flatMap(({ paidBy = [] }) => paidBy);
  const isUnsent = ({ key, state, hold, resolve }: OwnRefund): boolean =>
    state === 'stuck' &&
    (!hold || hold.withdraws === true) &&
    !resolve &&
    !refundUnder(key, record?.view);
  return refunds
    .filter((one) => one.createdAt > since && one.amount > 0 && isLive(one) && !isUnsent(one))
    .filter(({ id, replaces }) => !replaces && !decided.some((part) => part.id === id))
    .map(({ id }) => id);
}
