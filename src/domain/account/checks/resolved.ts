/** Lists an order's resolves of money in one form, whatever each has resolved. */
import type { ReportedRefund } from '../../payment-contract.ts';
import { refundUnder } from '../../payment-view.ts';
import { isLive } from '../../refund.ts';
import type { Allocation } from '../allocation/allocate.ts';
import type { Cover } from '../allocation/resolve-covers.ts';
import { dashboardRefundsLike } from '../facts/order-facts.ts';
import type { OwnRefund } from '../facts/order-facts.ts';

export interface Resolved extends Cover {
  /** What was resolved, such as "the refund REF-…". */
  readonly name: string;
  /** When the refund or the order was requested. */
  readonly requestedAt: Date;
  /** The provider's refunds that our own call has made, or that may have replaced it. */
  readonly related: readonly ReportedRefund[];
  /** Whether a later refund at the provider may repeat its money. */
  readonly isRepeatable: boolean;
  /** False if it was stored after the call had ended. */
  readonly hasCall: boolean;
}

export function resolvedOf({ order, refunds, record, covers }: Allocation): Resolved[] {
  const ofRefund = (refund: OwnRefund): Resolved[] => {
    const cover = covers.refunds.get(refund.id);
    if (cover === undefined) return [];
    const related = [
      refundUnder(refund.key, record?.view) ?? [],
      dashboardRefundsLike(refund, record),
    ].flat();
    return [
      {
        ...cover,
        name: `the refund ${refund.id}`,
        requestedAt: refund.createdAt,
        related,
        isRepeatable: isLive(refund) && cover.parts === undefined,
        hasCall: true,
      },
    ];
  };
  const ofPayment = (cover: Cover, hasCall: boolean): Resolved => ({
    ...cover,
    name: 'the payment',
    requestedAt: order.createdAt,
    related: hasCall
      ? (record?.view.providerRefunds ?? []).filter(({ refundKey }) => refundKey === null)
      : [],
    isRepeatable: cover.byOperator > 0,
    hasCall,
  });
  return [
    ...refunds.flatMap(ofRefund),
    ...(covers.compensation ? [ofPayment(covers.compensation, true)] : []),
    ...covers.settlements.map((one) => ofPayment(one, false)),
  ];
}
