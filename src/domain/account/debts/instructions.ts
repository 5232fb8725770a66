/** What the rules of all debts share. */
import { rulesOutRefunds } from '../../dispute.ts';
import { totalOf } from '../../money.ts';
import { refundUnder } from '../../payment-view.ts';
import { isLive } from '../../refund.ts';
import { unusedIn } from '../allocation/allocate.ts';
import type { Unused } from '../allocation/allocate.ts';
import { balanceAt } from '../allocation/balance.ts';
import type { Due } from '../allocation/held-resolves.ts';
import type { Money } from '../allocation/order-money.ts';
import { outsidePaymentsOf } from '../allocation/outside-payments.ts';
import type { OutsidePayment } from '../allocation/outside-payments.ts';
import { coversOf } from '../allocation/resolve-covers.ts';
import type { Cover } from '../allocation/resolve-covers.ts';
import { asIfFinal } from '../facts/order-facts.ts';
import type { Hold, OrderFacts, OwnRefund } from '../facts/order-facts.ts';
import type { PaymentRecord } from '../facts/payment-record.ts';
import { isPaidOutside, termsOf } from '../facts/resolve-terms.ts';
import { doubtField, paymentsOf } from './debt.ts';
import type { DebtPayment, Doubt, Next } from './debt.ts';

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

export const WAIT_FOR_CALL: Next = { do: 'wait', because: 'call' };

export const WAIT_FOR_READ: Next = { do: 'wait', because: 'read' };

export const WAIT_FOR_PROVIDER: Next = { do: 'wait', because: 'pending' };

/** The provider refunds no disputed payment. If $3 is disputed, the other $7 of a held $10 goes outside. */
export function whileHeld(
  { isDisputed }: Books,
  hold: Hold,
  { amount, isPending }: Due,
  checkFirst: readonly string[] = [],
): Next {
  if (hold.amountDue === undefined) return WAIT_FOR_CALL;
  if (isPending && (amount === 0 || isDisputed)) return WAIT_FOR_PROVIDER;
  if (amount === 0) return WAIT_FOR_READ;
  const way = isDisputed ? 'outside' : 'dashboard';
  return { do: 'pay', amount, way, checkFirst, ...doubtField(doubtOf(hold)) };
}

const doubtOf = ({ outcomeUnknown, paymentUnread }: Hold): Doubt | undefined =>
  (outcomeUnknown && 'call') ?? (paymentUnread && 'read');

export function paymentsIn(cover: Cover): DebtPayment[] {
  const { resolve, parts, linked, disputed = 0, dispute, byOperator } = cover;
  const refunds = [...new Set([...(parts ?? []), ...(linked ? [linked] : [])])].filter(isLive);
  return paymentsOf(
    ...refunds.map(({ id, amount }) => ({ kind: 'refund', id, amount }) as const),
    { kind: 'dispute', amount: dispute === 'stands' ? disputed : 0 },
    { kind: isPaidOutside(resolve) ? 'outside' : 'word', amount: byOperator },
  );
}
