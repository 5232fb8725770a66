import type { FastifyBaseLogger } from 'fastify';
import type pg from 'pg';
import type { Orders } from '../orders/bind-orders.js';
import type { Refunds } from '../orders/bind-refunds.js';
import { followChanges, FEED_SECONDS } from '../orders/mirror/change-feed.js';
import { createPaymentMirror } from '../orders/mirror/payment-mirror.js';
import { createPaymentUpdates } from '../orders/mirror/payment-updates.js';
import { createRefundStore } from '../orders/store/refunds.js';
import { limitsOf } from '../platform/config.js';
import type { Config } from '../platform/config.js';

interface SweepDependencies {
  readonly config: Config;
  readonly logger: FastifyBaseLogger;
  readonly pool: pg.Pool;
  readonly namespace: string;
  readonly orders: Orders;
  readonly refunds: Refunds;
}

/** Follows the payment service's changes until the signal aborts, if it has that capability. It never rejects. */
export async function runPaymentSweep(
  { config, logger, pool, namespace, orders, refunds }: SweepDependencies,
  signal: AbortSignal,
): Promise<void> {
  const { payment, temporalUiUrl, reconcileIntervalSeconds } = config;
  const hasChanges = config.payments.capabilities.includes('changes');
  if (!hasChanges) return;
  const mirror = createPaymentMirror(pool, limitsOf(config), { namespace, temporalUiUrl }, logger);
  const refundStore = createRefundStore(pool);
  const updates = createPaymentUpdates({
    payment,
    orders,
    refunds,
    refundStore,
    mirror,
    hasChanges,
    logger,
  });
  const everySeconds = Math.min(FEED_SECONDS, reconcileIntervalSeconds);
  const { leases } = orders.options.store;
  await followChanges(
    { payment, store: mirror.store, updates, leases, everySeconds, logger },
    signal,
  );
}
