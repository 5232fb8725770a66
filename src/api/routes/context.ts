import type { Client } from '@temporalio/client';
import type { FastifyBaseLogger } from 'fastify';
import type pg from 'pg';
import { bindOrders } from '../../orders/bind-orders.ts';
import { bindRefunds } from '../../orders/bind-refunds.ts';
import { bindMoney } from '../../money/bind-money.ts';
import { readPause } from '../../orders/store/checkout.ts';
import { createOrderReader } from '../../orders/store/orders.ts';
import { createRefundStore } from '../../orders/store/refunds.ts';
import { createClientStore } from '../../platform/tokens/client-store.ts';
import { limitsOf } from '../../platform/config/config.ts';
import type { Config } from '../../platform/config/config.ts';
import type { MetricsSource } from '../../platform/metrics/route.ts';
import type { OutcomeFeed } from '../../saga/postgres/index.ts';
import { createAuthentication } from '../hooks/auth.ts';
import { publicAddresses } from '../hooks/public-url.ts';
import { createRateLimits } from '../hooks/rate-limits.ts';
import { createStoredTokens } from '../hooks/stored-tokens.ts';
import { createPauseWatch } from '../orders/pause-watch.ts';
import { createReadOrder } from '../orders/read-order.ts';

export interface ApiDependencies {
  readonly config: Config;
  readonly logger: FastifyBaseLogger;
  readonly pool: pg.Pool;
  readonly outcomes: OutcomeFeed;
  readonly client: Client;
  readonly eagerClient?: (() => Client | undefined) | undefined;
  /** The metrics of a worker in this process. */
  readonly metrics?: MetricsSource | undefined;
  readonly namespace: string;
  /** Aborts when the process begins to shut down. */
  readonly draining: AbortSignal;
}

/** What every route file receives. */
export type RouteContext = Readonly<ReturnType<typeof createRouteContext>>;

/** Builds what several route files share. A route file builds for itself what only it uses. */
export function createRouteContext(dependencies: ApiDependencies) {
  const { config, logger, pool, client, eagerClient, namespace } = dependencies;
  const { apiKeys, operatorKeys, temporalUiUrl } = config;
  const limits = createRateLimits(config.rateLimitPerMinute);
  const storedTokens = createStoredTokens(createClientStore(pool));
  const authentication = createAuthentication({ apiKeys, operatorKeys, storedTokens, limits });
  const orders = bindOrders(config, logger, pool, client, eagerClient);
  const reader = createOrderReader(pool, limitsOf(config));
  const refunds = bindRefunds(config, logger, pool, client);
  const refundStore = createRefundStore(pool);
  const documents = { namespace, temporalUiUrl };
  const { mirror, updates, holds, decisions } = bindMoney({
    config,
    logger,
    pool,
    namespace,
    orders,
    refunds,
  });
  return {
    ...dependencies,
    limits,
    authentication,
    orders,
    reader,
    readOrder: createReadOrder(authentication, reader),
    pauseWatch: createPauseWatch(async () => (await readPause(pool)) !== undefined),
    refunds,
    refundStore,
    mirror,
    payments: updates,
    holds,
    decisions,
    documents,
    addressOf: publicAddresses(config),
  };
}
