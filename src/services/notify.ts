import type { FastifyBaseLogger } from 'fastify';
import { callService } from '../platform/downstream/client.js';
import type { Service } from '../platform/downstream/service.js';

/** The customer's browser waits for this call. */
const TIMEOUT_MS = 2_000;

/** Wakes an order whose pending payment has settled. One attempt is enough, because the workflow also polls. */
export function createNotifier(
  api: Service,
  logger: FastifyBaseLogger,
): (orderId: string) => Promise<void> {
  return async (orderId) => {
    const call = { method: 'POST', path: '/payment-notifications', body: { orderId } } as const;
    try {
      const { status } = await callService(api, call, AbortSignal.timeout(TIMEOUT_MS));
      if (status >= 300)
        logger.warn({ orderId, status }, 'the API rejected a payment notification');
    } catch (err) {
      logger.warn({ orderId, err }, 'a payment notification did not reach the API');
    }
  };
}
