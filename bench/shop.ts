/** The scenario `shop`: a webhook endpoint, and 3-D Secure on a tenth of the orders. */
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { startServer } from '../test/support/local-server.ts';
import { anApprovedOrder, anOrder } from './load.ts';
import type { LoadResult, OrderRequest, Target } from './load.ts';
import { fetchOk } from './services.ts';

export const SHOP_DELAY_MS = 400;

const ORDERS_PER_APPROVAL = 10;
const DELIVERY_TIMEOUT_MS = 60_000;
const POLL_INTERVAL_MS = 50;

export interface Shop {
  readonly next: () => OrderRequest;
  /** Whether exactly a tenth of the orders so far needed 3-D Secure. A load ends only then. */
  readonly hasExactShare: () => boolean;
  /** @throws Error if an event of these orders does not arrive in time. */
  readonly untilDelivered: (load: LoadResult, signal: AbortSignal) => Promise<void>;
  /** Deletes the endpoint, so that other scenarios do not pay for it. */
  readonly close: () => Promise<void>;
}

export async function openShop(
  { url, token }: Target,
  timeoutMs = DELIVERY_TIMEOUT_MS,
): Promise<Shop> {
  const arrived = new Set<string>();
  const receiver = await startServer((request, response) => {
    text(request)
      .then((body) => {
        const { type, data } = JSON.parse(body) as { type: string; data: { orderId: string } };
        arrived.add(`${type} of ${data.orderId}`);
        response.writeHead(204).end();
      })
      .catch(() => response.destroy());
  });
  // If the registration fails, the receiver must not keep the process alive.
  receiver.server.unref();
  const authorization = `Bearer ${token}`;
  const registered = await fetchOk(`${url}/webhook-endpoints`, {
    method: 'POST',
    headers: { authorization, 'content-type': 'application/json' },
    body: JSON.stringify({ url: receiver.url }),
  });
  const { id } = JSON.parse(registered) as { id: string };
  let orders = 0;
  return {
    next: () => (orders++ % ORDERS_PER_APPROVAL === 0 ? anApprovedOrder() : anOrder()),
    hasExactShare: () => orders % ORDERS_PER_APPROVAL === 0,
    untilDelivered: async (load, signal) => {
      const owed = eventsOf(load);
      const deadline = performance.now() + timeoutMs;
      for (;;) {
        const missing = owed.filter((event) => !arrived.has(event));
        if (missing.length === 0) return;
        if (performance.now() > deadline) {
          const count = `${missing.length} of ${owed.length}`;
          throw new Error(`${count} webhooks did not arrive, such as ${missing[0] ?? ''}`);
        }
        await sleep(POLL_INTERVAL_MS, undefined, { signal });
      }
    },
    close: async () => {
      receiver.close();
      await fetchOk(`${url}/webhook-endpoints/${id}`, {
        method: 'DELETE',
        headers: { authorization },
      });
    },
  };
}

const eventsOf = ({ responses, orderRequests }: LoadResult): string[] =>
  responses.flatMap(({ body }, index) => {
    const { orderId } = JSON.parse(body) as { orderId: string };
    const pending = orderRequests[index]?.isApproved ? ['order.requires_action'] : [];
    return [...pending, 'order.confirmed'].map((type) => `${type} of ${orderId}`);
  });
