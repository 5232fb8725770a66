/** Finds the outcome behind a 502 whose body a proxy has replaced, as Cloudflare does. Each replay would look like an outage. */
import type { Order } from './schemas.ts';
import type { ApiResponse, PlaceParams } from './types.ts';

/**
 * Rebuilds the problem of a key's order, if that has ended with a 502. Any other outcome would have passed the proxy.
 *
 * @param found the orders that a search for the key returns, newest first.
 */
export async function finalProblemOf(
  found: readonly Order[],
  key: string,
  { amount, userId }: PlaceParams,
): Promise<ApiResponse['json'] | undefined> {
  const isOwn = await Promise.all(found.map((one) => hasKey(one, key)));
  const order = found.find((_, index) => isOwn[index]);
  if (order?.status !== 'cancelled' || !order.reason?.endsWith('-unavailable')) return undefined;
  // The 502 may be a real outage, and the key that of another request.
  if (order.amount !== amount || (order.userId ?? userId) !== userId) return undefined;
  const { orderId, sagaId, reason } = order;
  return {
    type: `/problems/${reason === 'capture-unavailable' ? 'payment-unavailable' : reason}`,
    title: 'A service gave no usable response in time',
    status: 502,
    detail: 'The order was cancelled and compensated. To try again, use a new key.',
    final: true,
    orderId,
    sagaId,
  };
}

/** A search also matches other fields. Then only the workflow ID tells, which is derived as in src/orders/workflow-id.ts. */
async function hasKey(
  { orderId, reference, userId, tenant, sagaId }: Order,
  key: string,
): Promise<boolean> {
  if (reference !== key && userId !== key && orderId.toLowerCase() !== key.toLowerCase())
    return true;
  const encoder = new TextEncoder();
  const parts = [tenant, 'POST:/orders', key].map(
    (part) => `${encoder.encode(part).length}:${part}`,
  );
  const digest = await crypto.subtle.digest('SHA-256', encoder.encode(parts.join('')));
  const hex = Array.from(new Uint8Array(digest), (byte) => byte.toString(16).padStart(2, '0'));
  return `order-${hex.join('')}`.startsWith(sagaId);
}
