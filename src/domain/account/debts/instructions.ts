/** The instructions that several kinds of debt share. */
import { refundUnder } from '../../payment-view.ts';
import { isLive } from '../../refund.ts';
import type { Allocation } from '../allocation/allocate.ts';
import type { Due } from '../allocation/held-resolves.ts';
import type { Cover } from '../allocation/resolve-covers.ts';
import { decidedParts } from '../facts/money-actions.ts';
import type { Hold, OwnRefund } from '../facts/order-facts.ts';
import { isPaidOutside, termsOf } from '../facts/resolve-terms.ts';
import { doubtField, paymentsOf, takerOf } from './debt.ts';
import type { Debt, DebtPayment, Doubt, Next } from './debt.ts';

/** Adds what an instruction takes from the budget, which debts.ts keeps. */
export type Drawing<Result> = Result & { readonly draws?: number };

export type Instruction = Drawing<Pick<Debt, 'next'>>;

/** Nothing is left to return. */
export const nothingLeft = ({ isDisputed }: Allocation): Next => ({
  do: 'nothing',
  because: isDisputed ? 'disputed' : 'paid',
});

/**
 * What follows a resolve that counts on its operator's word. Money outside is taken on permanently. A promise to refund $10
 * at the provider shrinks to $4 if the provider has only $4 left.
 */
export function takenOn(
  allocation: Allocation,
  budget: number,
  { resolve, byOperator }: Pick<Cover, 'resolve' | 'byOperator'>,
  doubt: Doubt | undefined,
  checkFirst: readonly string[] = [],
): Instruction {
  const isOutside = isPaidOutside(resolve);
  const amount = isOutside ? byOperator : Math.min(byOperator, budget);
  if (amount === 0) return { next: nothingLeft(allocation) };
  const draws = isOutside ? 0 : amount;
  const payable = {
    amount,
    way: isOutside || allocation.isDisputed ? 'outside' : 'dashboard',
    checkFirst,
    ...doubtField(doubt ?? (termsOf(resolve)?.isStale && 'read')),
  } as const;
  // A restore has lost the call's result, or its resolve.
  if (resolve === undefined) return { next: { do: 'pay', doubt: 'call', ...payable }, draws };
  return { next: { do: 'taken-on', ...payable, ...takerOf(resolve) }, draws };
}

/**
 * The refunds that were requested after a debt, and name none. $10 is stuck, and support refunds $10 again: a retry
 * would make it $20. One that is stuck itself has paid nothing, and gets this check in its turn.
 */
export function laterRefunds({ order, refunds, record }: Allocation, since: Date): string[] {
  const decided = decidedParts(order.moneyActions);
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
  { isDisputed }: Allocation,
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
