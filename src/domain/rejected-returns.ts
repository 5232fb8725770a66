/** The goods of a return whose money the provider has rejected. They stay in `returnable`, and must not ship. */
import type { FailedRefund, MoneyAction } from './account/index.ts';
import { withoutUnits } from './items.ts';
import type { OrderItem } from './order.ts';

/** A refund with `restock`, unless its call was withdrawn. */
export interface Return {
  readonly refundId: string;
  readonly items: readonly OrderItem[];
  readonly createdAt: Date;
  readonly rejectedAt?: Date | undefined;
}

export type RejectedReturn = Pick<Return, 'refundId' | 'items'>;

/**
 * Any later restock takes these units first, whatever it names. One of two cups is rejected, and staff restock one cup:
 * the replacement then has nothing to return. A withdrawal or an acknowledgement gives the rest back to the order.
 */
export function rejectedReturnsOf(
  returns: readonly Return[],
  failedRefunds: readonly Pick<FailedRefund, 'refundId' | 'replacedBy' | 'isWithdrawn'>[],
  actions: readonly MoneyAction[],
): RejectedReturn[] {
  if (returns.every(({ rejectedAt }) => rejectedAt === undefined)) return [];
  const waiting = new Map<string, readonly OrderItem[]>();
  const events = [
    ...returns.flatMap(({ refundId, items, rejectedAt: at }) =>
      at ? { at, happen: () => waiting.set(refundId, items) } : [],
    ),
    ...returns.map((one) => ({ at: one.createdAt, happen: () => take(one) })),
    ...actions
      .filter(({ action }) => action === 'withdraw' || action === 'acknowledge')
      .map(({ refundId = '', at }) => ({
        at: new Date(at),
        happen: () => waiting.delete(refundId),
      })),
  ];
  for (const { happen } of events.sort((one, other) => one.at.getTime() - other.at.getTime()))
    happen();
  return [...waiting].flatMap(([refundId, items]) => (items.length > 0 ? { refundId, items } : []));

  function take({ refundId, items }: Return): void {
    const replaced = failedRefunds
      .filter(({ replacedBy }) => replacedBy.some(({ id }) => id === refundId))
      .map((one) => one.refundId);
    // A repeat that is withdrawn leaves the goods with the first request.
    const isWithdrawn = failedRefunds.some((one) => one.refundId === refundId && one.isWithdrawn);
    const sources = new Set([...replaced, ...(isWithdrawn ? [] : waiting.keys())]);
    let rest = items;
    for (const id of sources) {
      const units = waiting.get(id);
      if (units === undefined || id === refundId) continue;
      waiting.set(id, withoutUnits(units, rest));
      rest = withoutUnits(rest, units);
    }
  }
}
