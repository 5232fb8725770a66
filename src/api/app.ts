import type { Client } from '@temporalio/client';
import type { FastifyBaseLogger } from 'fastify';
import type pg from 'pg';
import { bindOrders } from '../orders/bind-orders.js';
import { bindRefunds } from '../orders/bind-refunds.js';
import { createPaymentUpdates } from '../orders/payment-updates.js';
import { limitsOf } from '../platform/config.js';
import type { Config } from '../platform/config.js';
import { createHttpApp } from '../platform/http/app.js';
import type { HttpApp } from '../platform/http/app.js';
import { addProblemRoutes } from '../platform/http/problem-routes.js';
import { replays } from '../platform/metrics/http.js';
import { addMetricsRoute } from '../platform/metrics/route.js';
import type { MetricsSource } from '../platform/metrics/route.js';
import { encryptionCodec } from '../platform/temporal/encryption.js';
import { idempotentStart } from '../saga/fastify/index.js';
import type { OutcomeFeed } from '../saga/postgres/index.js';
import { createClientStore } from '../platform/client-store.js';
import { createOrderChanges } from '../orders/store/order-changes.js';
import { createOrderLists } from '../orders/store/order-lists.js';
import { createOrderNotes } from '../orders/store/order-notes.js';
import { createOrderReader } from '../orders/store/orders.js';
import { createRefundStore } from '../orders/store/refunds.js';
import { createAuthentication } from './hooks/auth.js';
import { cleanRequests } from './hooks/clean-requests.js';
import { urlCleaner } from './hooks/clean-url.js';
import { addCodecRoutes } from './routes/codec.js';
import { addDeskServiceRoutes } from './routes/console-services.js';
import { addDeskRoutes } from './routes/console.js';
import { addHealthRoutes } from './routes/health.js';
import { createOpenOrderMetrics } from './open-order-metrics.js';
import { documented } from './openapi/document.js';
import { addOrderActionRoutes } from './routes/order-actions.js';
import { addOrderEventRoutes } from './routes/order-events.js';
import { addOrderListRoutes } from './routes/order-lists.js';
import { createOrderWatch } from './orders/order-watch.js';
import { addOrderRoutes } from './routes/orders.js';
import { protectPages } from './hooks/pages.js';
import { addPaymentNotificationRoutes } from './routes/payment-notifications.js';
import { ALL_PROBLEMS, toProblem } from './problems.js';
import { prefixOf, publicAddresses, usePublicUrls } from './hooks/public-url.js';
import { addRateLimits } from './hooks/rate-limits.js';
import { createReadOrder } from './orders/read-order.js';
import { addRefundRoutes } from './routes/refunds.js';
import { logRequests } from './hooks/request-log.js';
import { createStoredTokens } from './hooks/stored-tokens.js';
import { addWebhookRoutes } from './routes/webhooks.js';

export interface ApiDependencies {
  readonly config: Config;
  readonly logger: FastifyBaseLogger;
  readonly pool: pg.Pool;
  readonly outcomes: OutcomeFeed;
  readonly client: Client;
  readonly eagerClient?: (() => Client | undefined) | undefined;
  /** What a worker in this process adds to the metrics. */
  readonly metrics?: MetricsSource | undefined;
  readonly namespace: string;
  /** Comes when the process is to stop. */
  readonly draining: AbortSignal;
}

/**
 * Builds the API. It never listens.
 *
 * @throws ConfigError where the tokens are not usable.
 */
export function buildApp(dependencies: ApiDependencies): HttpApp {
  const { config, logger, pool, outcomes, client, namespace, draining } = dependencies;
  const { taskQueue, waitSeconds, temporalUiUrl, payment } = config;
  const orders = bindOrders(config, logger, pool, client, dependencies.eagerClient);
  const sagaLimits = limitsOf(config);
  const reader = createOrderReader(pool, sagaLimits);
  const changes = createOrderChanges(pool, sagaLimits);
  const lists = createOrderLists(pool, sagaLimits);
  const refunds = bindRefunds(config, logger, pool, client);
  const refundStore = createRefundStore(pool);
  const payments = createPaymentUpdates({ payment, orders, refunds, refundStore, logger });
  const storedTokens = createStoredTokens(createClientStore(pool));
  const documents = { namespace, temporalUiUrl };
  const addressOf = publicAddresses(config);

  const addRoutes = (app: HttpApp): void => {
    app.addHook('onRequest', (request, reply, done) => {
      // Errors as well: a cache must not answer a retry for us.
      const address = request.routeOptions.url ?? request.url;
      if (/^\/(?:orders|refunds)(?:[/?]|$)/.test(address))
        void reply.header('cache-control', 'no-store');
      done();
    });
    const limits = addRateLimits(app, config.rateLimitPerMinute);
    const authentication = createAuthentication({
      apiKeys: config.apiKeys,
      operatorKeys: config.operatorKeys,
      storedTokens,
      limits,
    });
    const readOrder = createReadOrder(authentication, reader);
    logRequests(app, authentication);
    protectPages(app);
    cleanRequests(app);
    usePublicUrls(app, addressOf);
    addHealthRoutes(app, { pool, client, namespace, taskQueue });
    addMetricsRoute(app, {
      token: config.metricsToken,
      sources: [
        createOpenOrderMetrics(reader),
        ...(dependencies.metrics ? [dependencies.metrics] : []),
      ],
    });
    addProblemRoutes(app, ALL_PROBLEMS);
    void app.register(idempotentStart, {
      tenantOf: authentication.tenantOf,
      outcomes,
      waitSeconds,
      draining,
      toError: toProblem,
      onReplay: () => replays.inc(),
    });
    addOrderRoutes(app, { authentication, orders, readOrder, documents, payments, rules: config });
    addOrderEventRoutes(app, {
      authentication,
      readOrder,
      watch: createOrderWatch({ changes, outcomes, documents, logger }),
      draining,
    });
    addOrderListRoutes(app, { authentication, lists, documents });
    addOrderActionRoutes(app, { authentication, orders, readOrder, notes: createOrderNotes(pool) });
    const isSupported = config.payments.capabilities.includes('refunds');
    addRefundRoutes(app, {
      authentication,
      readOrder,
      orders,
      refunds,
      refundStore,
      documents,
      isSupported,
    });
    addPaymentNotificationRoutes(app, { config, reader, payments, limits });
    const allowPrivate = config.webhookAllowPrivate;
    addWebhookRoutes(app, { authentication, readOrder, pool, allowPrivate });
    if (config.encryptionKeys.byId.size > 0) {
      const codec = encryptionCodec(config.encryptionKeys);
      addCodecRoutes(app, { authentication, codec, temporalUiUrl });
    }
    addDeskRoutes(app, addressOf);
    if (config.faults) addDeskServiceRoutes(app, { authentication, readOrder, config });
  };
  return createHttpApp(logger, documented(addRoutes, addressOf), {
    trustProxy: config.trustProxy,
    cleanUrl: urlCleaner(prefixOf(config.publicUrl)),
  });
}
