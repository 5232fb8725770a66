/** The goods of a return whose money the provider has rejected. They stay in `returnable`, and must not ship. */
import { isOtherMoney } from './account/index.ts';
import type { FailedRefund, MoneyAction } from './account/index.ts';
import { commonUnits, withoutUnits } from './items.ts';
import type { OrderItem } from './order.ts';

/** A refund with `restock`, unless its call was withdrawn. */
export interface Return {
  readonly refundId: string;
  readonly items: readonly OrderItem[];
  readonly createdAt: Date;
  readonly rejectedAt?: Date | undefined;
}

export type RejectedReturn = Pick<Return, 'refundId' | 'items'>;

type Failure = Pick<FailedRefund, 'refundId' | 'replacedBy' | 'isWithdrawn'> & {
  readonly refund: { readonly amount: number };
};

/**
 * A later restock takes these units first, unless staff have said that its refund is other money. One of two cups is
 * rejected, and staff restock one cup: the replacement then has nothing to return. A withdrawal or an acknowledgement
 * gives the rest back to the order.
 *
 * @param returnable the units that are still out.
 */
export function rejectedReturnsOf(
  returns: readonly Return[],
  failures: readonly Failure[],
  actions: readonly MoneyAction[],
  returnable: readonly OrderItem[],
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

  // Other money may have restocked the order's last cup.
  let free = returnable;
  return [...waiting].flatMap(([refundId, units]) => {
    const items = commonUnits(units, free);
    free = withoutUnits(free, items);
    return items.length > 0 ? { refundId, items } : [];
  });

  function take({ refundId, items }: Return): void {
    let rest = items;
    for (const id of sourcesOf(refundId)) {
      const units = waiting.get(id);
      if (units === undefined || id === refundId) continue;
      waiting.set(id, withoutUnits(units, rest));
      rest = withoutUnits(rest, units);
    }
  }

  /** The rejected returns whose units a restock takes, in order. */
  function sourcesOf(refundId: string): Set<string> {
    // One that is withdrawn leaves the goods with the first request, unless it had taken over all of that.
    const isWithdrawn = failures.some((one) => one.refundId === refundId && one.isWithdrawn);
    const replaced = failures
      .filter(({ replacedBy, refund }) =>
        replacedBy.some(
          ({ id, amount }) => id === refundId && (!isWithdrawn || amount === refund.amount),
        ),
      )
      .map((one) => one.refundId);
    const others = isWithdrawn
      ? []
      : [...waiting.keys()].filter((id) => !isOtherMoney(actions, id, refundId));
    return new Set([...replaced, ...others]);
  }
}
