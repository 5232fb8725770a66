/** The refunds under which the API and the events report a movement's money. A shop keys its credit notes by them. */
import type { Movement } from '../../domain/account/index.ts';
import { isLive } from '../../domain/refund.ts';
import { documentOfPart } from '../../orders/refund-documents.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import { refundIdOf } from '../../orders/store/refund-rows.ts';

export function refundIdsOf(movement: Movement, order: OrderRow): string[] {
  const { kind, refundId, providerId } = movement;
  if (kind === 'outside')
    return refundId === undefined ? [] : [ofOutside(refundId, movement, order)];
  if (refundId !== undefined) return [refundId];
  const isRefund = kind === 'refund' || kind === 'refund-failed';
  return isRefund && providerId !== undefined ? ofReported(providerId, order) : [];
}

/** A dashboard refund of $12 that pays a stuck refund of $10 is that refund, and one of $2 with an ID of its own. */
function ofReported(providerId: string, order: OrderRow): string[] {
  const { covers, others } = order.allocation;
  const paid = [...covers.refunds]
    .filter(([, { linked, parts = [], isReleased }]) =>
      [linked, ...(isReleased ? [] : parts)].some((one) => one?.id === providerId),
    )
    .map(([refundId]) => refundId);
  const rest = others
    .filter(({ id, isCompensation }) => id === providerId && !isCompensation)
    // The own refund that has failed with this part reports that.
    .map((one) => (one.partOf && !isLive(one) ? one.partOf : refundIdOf(order.id, one)));
  return [...new Set([...paid, ...rest])];
}

/** A payment that leaves its refund failed counts as a refund of its own. */
function ofOutside(refundId: string, { at }: Movement, order: OrderRow): string {
  const isThen = (time: string): boolean => Date.parse(time) === Date.parse(at);
  const part = order.settledRefunds.find(
    (one) => one.isPart && one.refundId === refundId && isThen(one.at),
  );
  if (part !== undefined) return documentOfPart(order, part).refundId;
  const released = order.allocation.others.find(
    (one) => one.isOutside && one.partOf === refundId && isThen(one.createdAt),
  );
  return released === undefined ? refundId : refundIdOf(order.id, released);
}
