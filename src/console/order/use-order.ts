import { useState } from 'preact/hooks';
import { orderPath } from '../../client/paths.ts';
import type { CallOptions } from '../../client/types.ts';
import type { Movement } from '../../domain/account/index.ts';
import { isFinal } from '../../saga/model/index.ts';
import type { DeliveryDocument, OrderDocument, RefundDocument } from '../documents.ts';
import { shopOf } from '../shop.ts';
import { usePolled } from '../use-polled.ts';
import type { Polled } from '../use-polled.ts';
import { useWhileVisible } from '../while-visible.ts';

const REFRESH_MS = 5_000;
const PENDING_REFRESH_MS = 2_000;

export interface OrderDetails {
  readonly order: OrderDocument;
  readonly refunds: readonly RefundDocument[];
  readonly deliveries: readonly DeliveryDocument[];
  readonly movements: readonly Movement[];
  /** When the read began, by `performance.now`. */
  readonly readAt: number;
}

interface FollowedOrder extends Polled<OrderDetails> {
  /** Reads the order now, and shows the result too. */
  readonly read: () => Promise<OrderDetails>;
}

const isBusy = ({ order, refunds, deliveries }: OrderDetails): boolean =>
  (order.status === 'confirmed' && order.amountPending !== undefined) ||
  refunds.some(({ status }) => status === 'pending') ||
  deliveries.some(({ status, nextAttemptAt }) => status === 'pending' && nextAttemptAt === null);

/** Keeps an order current. Its event stream ends when the order does, so refunds and deliveries are polled. */
export function useOrder(orderId: string, token: string): FollowedOrder {
  const shop = shopOf(token);
  const [lastRead, setLastRead] = useState<OrderDetails>();

  async function load(options: CallOptions = {}): Promise<OrderDetails> {
    const readAt = performance.now();
    const [order, refunds, { deliveries }, { movements }] = await Promise.all([
      shop.orders.get(orderId, options),
      shop.refunds.list(orderId, options),
      shop.request<Pick<OrderDetails, 'deliveries'>>(`${orderPath(orderId)}/deliveries`, options),
      shop.request<Pick<OrderDetails, 'movements'>>(`${orderPath(orderId)}/movements`, options),
    ]);
    return { order, refunds, deliveries, movements, readAt };
  }

  async function read(): Promise<OrderDetails> {
    const details = await load();
    setLastRead(details);
    return details;
  }

  const polled = usePolled<OrderDetails>(
    `${token} ${orderId}`,
    (signal) => load({ signal }),
    (details) => (details !== undefined && isBusy(details) ? PENDING_REFRESH_MS : REFRESH_MS),
  );

  const isOpen = polled.data !== undefined && !isFinal(polled.data.order.status);
  useWhileVisible(
    (signal) => {
      if (!isOpen) return;
      // If the API rejects the stream, the next load says why.
      shop.orders.watch(orderId, { onChange: polled.reload, signal }).catch(() => {
        if (!signal.aborted) polled.reload();
      });
    },
    [orderId, token, isOpen],
  );
  const isReadNewer = lastRead && polled.data && lastRead.readAt > polled.data.readAt;
  return { ...polled, data: isReadNewer ? lastRead : polled.data, read };
}
