/** Gives the amount and the time of each refund that a debt names, so that staff can tell which one it is. */
import type { Allocation } from '../allocation/allocate.ts';
import type { Debt, NamedRefund } from './debt.ts';

export function withNamedRefunds(allocation: Allocation, debt: Debt): Debt {
  const { state, next, stop, paidBy } = debt;
  const namedRefunds = namedRefundsOf(allocation, [
    ...(next.do === 'decide' ? next.about : []),
    ...('checkFirst' in next ? next.checkFirst : []),
    ...(stop?.refunds ?? []),
    ...(state === 'closed' ? [] : paidBy.flatMap(({ id }) => id ?? [])),
  ]);
  return namedRefunds.length > 0 ? { ...debt, namedRefunds } : debt;
}

export const namedRefundsOf = (allocation: Allocation, ids: readonly string[]): NamedRefund[] =>
  [...new Set(ids)].flatMap((id) => refundWithId(allocation, id) ?? []);

/** @returns undefined for the ID of a dispute. */
function refundWithId(allocation: Allocation, id: string): NamedRefund | undefined {
  const own = allocation.refunds.find((one) => one.id === id);
  if (own) return { id, amount: own.amount, createdAt: own.createdAt.toISOString() };
  const reported = allocation.reported.find((one) => one.id === id);
  if (reported === undefined) return undefined;
  const { amount, createdAt } = reported;
  const unused = allocation.unused.get(id) ?? amount;
  return { id, amount, createdAt, ...(unused < amount && { unused }) };
}
