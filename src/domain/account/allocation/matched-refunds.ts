/** Sorts the view's refunds by whether they are own ones. */
import type { ReportedRefund } from '../../payment-contract.ts';
import { refundUnder } from '../../payment-view.ts';
import { amountIn } from '../facts/money-actions.ts';
import { wasRefunded } from '../facts/older-data.ts';
import type { Facts, OrderFacts } from '../facts/order-facts.ts';
import { isCompensationRejected, withRejection } from '../facts/outdated-view.ts';
import type { PaymentRecord } from '../facts/payment-record.ts';
import { partsOf } from './resolve-covers.ts';
import type { Cover, Covers } from './resolve-covers.ts';

/** A refund that no own one accounts for. Its amount leaves out the parts that resolves have taken. */
export interface OtherRefund extends ReportedRefund {
  /** The id of the own refund that has released this part of its money. */
  readonly partOf?: string;
  /** An operator has paid it, and the provider does not know it. */
  readonly isOutside?: true;
}

export interface Matches {
  /** Maps the id of an own refund to the provider's refund that is the same money. */
  readonly matched: ReadonlyMap<string, ReportedRefund>;
  /** The provider's other refunds, the compensation's included. */
  readonly others: readonly OtherRefund[];
}

/** Each refund takes the result of its call, if that is newer. */
export function matchRefunds({ order, refunds, record }: Facts, covers: Covers): Matches {
  const matched = new Map<string, ReportedRefund>();
  for (const { id, key, state } of refunds) {
    const same = covers.refunds.get(id)?.linked ?? refundUnder(key, record?.view);
    if (same !== undefined)
      matched.set(id, withRejection(same, state === 'refused', record?.seenAt));
  }
  const taken = new Set(matched.values());
  const parts = partsOf(covers.refunds.values());
  const others = (record?.view.providerRefunds ?? [])
    .filter((one) => !taken.has(one) && !refunds.some(({ key }) => key === one.refundKey))
    .flatMap((one): ReportedRefund | [] => {
      const amount = one.amount - amountIn(parts, one.id);
      if (amount !== one.amount) return amount > 0 ? { ...one, amount } : [];
      if (record === null || !one.isCompensation) return one;
      if (one.status === 'pending' && isRefundedSince(order, record))
        return { ...one, status: 'succeeded', pendingReason: null };
      return withRejection(one, isCompensationRejected(order, one, record.view), record.seenAt);
    });
  const released = [...covers.refunds].flatMap(([id, cover]) => releasedBy(id, cover));
  return { matched, others: [...others, ...released] };
}

/** The money that has reached the customer for a resolve, although it is no longer that refund's. */
function releasedBy(
  partOf: string,
  { isReleased, parts = [], byOperator, resolve }: Cover,
): OtherRefund[] {
  if (!isReleased) return [];
  return [...parts, outsideRefund(byOperator, resolve?.at ?? '')]
    .filter(({ amount }) => amount > 0)
    .map((one) => ({ ...one, partOf }));
}

export const outsideRefund = (amount: number, createdAt: string): OtherRefund => ({
  id: 'outside',
  refundKey: null,
  isCompensation: false,
  isOutside: true,
  amount,
  status: 'succeeded',
  pendingReason: null,
  failureCode: null,
  createdAt,
});

/** Whether the compensation has refunded the payment since the view was read. */
export const isRefundedSince = (order: OrderFacts, record: PaymentRecord | null): boolean =>
  !record?.followsCompensation && wasRefunded(order);
