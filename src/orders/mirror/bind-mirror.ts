import type { FastifyBaseLogger } from 'fastify';
import type pg from 'pg';
import { limitsOf } from '../../platform/config.js';
import type { Config } from '../../platform/config.js';
import type { Orders } from '../bind-orders.js';
import type { Refunds } from '../bind-refunds.js';
import { createHeldCallStore } from '../store/held-calls.js';
import { createRefundStore } from '../store/refunds.js';
import { createCallGuard } from './call-guard.js';
import type { CallGuard } from './call-guard.js';
import { FEED_SECONDS, followChanges } from './change-feed.js';
import { createCommitCheck } from './commit-check.js';
import type { CommitCheck } from './commit-check.js';
import { createHeldResolves } from './held-resolves.js';
import type { HeldResolves } from './held-resolves.js';
import { createPaymentMirror } from './payment-mirror.js';
import type { PaymentMirror } from './payment-mirror.js';
import { createPaymentUpdates } from './payment-updates.js';
import type { PaymentUpdates } from './payment-updates.js';

interface MirrorDependencies {
  readonly config: Config;
  readonly logger: FastifyBaseLogger;
  readonly pool: pg.Pool;
  readonly namespace: string;
  readonly orders: Orders;
  readonly refunds: Refunds;
}

export interface BoundMirror {
  readonly mirror: PaymentMirror;
  readonly updates: PaymentUpdates;
  readonly holds: HeldResolves;
  readonly guard: CallGuard;
  /** The check before a commit, which needs the capability `changes`. */
  readonly checkCommit: CommitCheck | undefined;
  /** Follows the change feed until the signal aborts, if the service has one. It never rejects. */
  readonly follow: (signal: AbortSignal) => Promise<void>;
}

/** Connects the payment mirror to a process's pool and sagas. */
export function bindMirror(dependencies: MirrorDependencies): BoundMirror {
  const { config, logger, pool, namespace, orders, refunds } = dependencies;
  const { payment, temporalUiUrl, reconcileIntervalSeconds } = config;
  const hasChanges = config.payments.capabilities.includes('changes');
  const mirror = createPaymentMirror(pool, limitsOf(config), { namespace, temporalUiUrl }, logger);
  const refundStore = createRefundStore(pool);
  const calls = createHeldCallStore(pool, hasChanges);
  const { store } = mirror;
  const holds = createHeldResolves({ pool, store, refundStore, calls, orders, refunds, logger });
  const updates = createPaymentUpdates({
    holds,
    payment,
    orders,
    refunds,
    refundStore,
    mirror,
    hasChanges,
    servesCharges: config.payments.capabilities.length > 0,
    logger,
  });
  const feed = {
    payment,
    store,
    updates,
    leases: orders.options.store.leases,
    everySeconds: Math.min(FEED_SECONDS, reconcileIntervalSeconds),
    logger,
  };
  return {
    mirror,
    updates,
    holds,
    guard: createCallGuard(store, calls, hasChanges ? updates : undefined),
    checkCommit: hasChanges ? createCommitCheck(payment, orders, mirror, logger) : undefined,
    follow: (signal) => (hasChanges ? followChanges(feed, signal) : Promise.resolve()),
  };
}
