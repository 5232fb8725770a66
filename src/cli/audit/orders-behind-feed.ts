/** Follows the change feed from where the workers are, so that the choice of orders does not depend on the mirror under audit. */
import { isDeepStrictEqual } from 'node:util';
import { isOrderId } from '../../domain/order-id.ts';
import type { PaymentView } from '../../domain/payment-contract.ts';
import { sameIn } from '../../domain/payment-view.ts';
import type { PeriodFilter } from '../../orders/store/order-periods.ts';
import type { OrderRow } from '../../orders/store/order-rows.ts';
import { changesOf } from '../../platform/downstream/charges.ts';
import { parsedFrom } from '../read-from.ts';
import type { ReadCharge } from './charges.ts';
import type { AuditedOrders } from './orders.ts';
import type { Read } from './retrying-reader.ts';

/** @returns the earlier orders that do not know yet of a refund or a dispute in the period. */
export async function ordersBehindFeed(
  {
    orders,
    payment,
    readCharge,
  }: { readonly orders: AuditedOrders; readonly payment: Read; readonly readCharge: ReadCharge },
  scope: PeriodFilter,
): Promise<string[]> {
  const changed = new Map<string, boolean>();
  const check = async (ids: readonly string[]): Promise<void> => {
    for (const order of await orders.byIds(ids.filter((id) => isOrderId(id) && !changed.has(id)))) {
      if (order.createdAt >= scope.from || order.tenant !== (scope.tenant ?? order.tenant))
        continue;
      const { view } = await readCharge(order);
      changed.set(order.id, view !== undefined && hasChanged(order, view, scope));
    }
  };
  const position = await orders.feedPosition();
  await check(position.unread);
  // Without a cursor, this deployment does not follow the feed.
  for (let { cursor } = position; cursor !== null;) {
    const json = await payment(`/changes?cursor=${encodeURIComponent(cursor)}`);
    if (json === undefined) break;
    const page = parsedFrom('payment', () => changesOf(json));
    await check(page.changes.map(({ orderId }) => orderId));
    cursor = page.hasMore && page.cursor !== cursor ? page.cursor : null;
  }
  return [...changed.keys()].filter((id) => changed.get(id));
}

/** A dispute and a failure have no time of their own, so they count for the moment at which they are seen. */
function hasChanged({ payment }: OrderRow, view: PaymentView, { from, to }: PeriodFilter): boolean {
  const known = payment?.view ?? null;
  const isInPeriod = (time: Date): boolean => from <= time && time < to;
  const hasNews =
    !isDeepStrictEqual(view.dispute, known?.dispute ?? null) ||
    view.providerRefunds.some(
      (one) => one.status === 'failed' && sameIn(known, one)?.status !== 'failed',
    );
  return (
    (hasNews && isInPeriod(new Date())) ||
    view.providerRefunds.some(({ createdAt }) => isInPeriod(new Date(createdAt)))
  );
}
