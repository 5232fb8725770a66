import type { FastifyBaseLogger } from 'fastify';
import type pg from 'pg';
import type { Orders } from '../orders/bind-orders.ts';
import type { Refunds } from '../orders/bind-refunds.ts';
import { checkAccounts } from '../orders/store/account-checks.ts';
import { createHeldCallStore } from '../orders/store/held-calls.ts';
import { createRefundStore } from '../orders/store/refunds.ts';
import { limitsOf } from '../platform/config/config.ts';
import type { Config } from '../platform/config/config.ts';
import { keepDoing } from '../util/keep-doing.ts';
import { FEED_SECONDS, followChanges } from './mirror/change-feed.ts';
import { createCommitCheck } from './mirror/commit-check.ts';
import { createPaymentMirror } from './mirror/payment-mirror.ts';
import { createPaymentUpdates } from './mirror/payment-updates.ts';
import { createCallGuard } from './operators/call-guard.ts';
import { createHeldResolves } from './operators/holds.ts';
import { createMoneyDecisions } from './operators/operator-decisions.ts';

interface MoneyDependencies {
  readonly config: Config;
  readonly logger: FastifyBaseLogger;
  readonly pool: pg.Pool;
  readonly namespace: string;
  readonly orders: Orders;
  readonly refunds: Refunds;
}

const ACCOUNT_CHECKS = { intervalMs: 1_000, retryMs: 10_000 };

export type BoundMoney = ReturnType<typeof bindMoney>;

/** Connects the payment mirror, the holds and the guards to a process's pool and sagas. */
export function bindMoney(dependencies: MoneyDependencies) {
  const { config, logger, pool, namespace, orders, refunds } = dependencies;
  const { payment, temporalUiUrl, reconcileIntervalSeconds } = config;
  const hasChanges = config.payments.capabilities.includes('changes');
  const ui = { namespace, temporalUiUrl };
  const mirror = createPaymentMirror(pool, limitsOf(config), ui, logger);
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
    decisions: createMoneyDecisions(mirror, refundStore, ui, logger),
    guard: createCallGuard(store, calls, hasChanges ? updates : undefined),
    /** The check before a commit, which needs the capability `changes`. */
    checkCommit: hasChanges ? createCommitCheck(payment, orders, mirror, logger) : undefined,
    /** Checks the changed accounts, and follows the service's change feed if it has one. It never rejects. */
    async follow(signal: AbortSignal): Promise<void> {
      await Promise.all([
        keepDoing(
          () => checkAccounts(pool, limitsOf(config), signal),
          ACCOUNT_CHECKS,
          (err) => logger.warn({ err }, 'cannot update the list of owed refunds now'),
          signal,
        ),
        hasChanges ? followChanges(feed, signal) : undefined,
      ]);
    },
  };
}
