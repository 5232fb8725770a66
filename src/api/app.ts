import { createHttpApp } from '../platform/http/app.js';
import type { HttpApp } from '../platform/http/app.js';
import { replays } from '../platform/metrics/http.js';
import { idempotentStart } from '../saga/fastify/index.js';
import { cleanRequests } from './hooks/clean-requests.js';
import { urlCleaner } from './hooks/clean-url.js';
import { protectPages } from './hooks/pages.js';
import { prefixOf, usePublicUrls } from './hooks/public-url.js';
import { logRequests } from './hooks/request-log.js';
import { enforcePolicies } from './hooks/route-policy.js';
import { documented } from './openapi/document.js';
import { toProblem } from './problems.js';
import { addCallerRoute } from './routes/caller.js';
import { addCodecRoutes } from './routes/codec.js';
import { addConsoleServiceRoutes } from './routes/console-services.js';
import { addConsoleRoutes } from './routes/console.js';
import { createRouteContext } from './routes/context.js';
import type { ApiDependencies, RouteContext } from './routes/context.js';
import { addHealthRoutes } from './routes/health.js';
import { addOrderActionRoutes } from './routes/order-actions.js';
import { addOrderCancelRoute } from './routes/order-cancel.js';
import { addOrderEventRoutes } from './routes/order-events.js';
import { addOrderListRoutes } from './routes/order-lists.js';
import { addOrderRedactionRoute } from './routes/order-redaction.js';
import { addOrderWakeRoute } from './routes/order-wake.js';
import { addOrderRoutes } from './routes/orders.js';
import { addPaymentNotificationRoutes } from './routes/payment-notifications.js';
import { addRefundActionRoutes } from './routes/refund-actions.js';
import { addRefundReadRoutes } from './routes/refund-reads.js';
import { addRefundRoutes } from './routes/refunds.js';
import { addServerRoutes } from './routes/server.js';
import { addWebhookDeliveryRoutes } from './routes/webhook-deliveries.js';
import { addWebhookRoutes } from './routes/webhooks.js';

/** The OpenAPI document lists the paths in this order. */
const ROUTES: readonly ((app: HttpApp, context: RouteContext) => void)[] = [
  addHealthRoutes,
  addServerRoutes,
  addOrderRoutes,
  addOrderEventRoutes,
  addOrderListRoutes,
  addOrderCancelRoute,
  addOrderWakeRoute,
  addOrderActionRoutes,
  addOrderRedactionRoute,
  addRefundRoutes,
  addRefundReadRoutes,
  addRefundActionRoutes,
  addPaymentNotificationRoutes,
  addWebhookRoutes,
  addWebhookDeliveryRoutes,
  addCallerRoute,
  addCodecRoutes,
  addConsoleRoutes,
  addConsoleServiceRoutes,
];

/**
 * Builds the API. It does not listen.
 *
 * @throws ConfigError if two clients have the same token.
 */
export function buildApp(dependencies: ApiDependencies): HttpApp {
  const context = createRouteContext(dependencies);
  const { config, logger, outcomes, draining, authentication, addressOf } = context;
  const prefixedSegments = new Set<string>();

  const addRoutes = (app: HttpApp): void => {
    enforcePolicies(app, context, prefixedSegments);
    logRequests(app, authentication);
    protectPages(app);
    cleanRequests(app);
    usePublicUrls(app, addressOf);
    void app.register(idempotentStart, {
      tenantOf: authentication.tenantOf,
      outcomes,
      waitSeconds: config.waitSeconds,
      draining,
      toError: toProblem,
      onReplay: () => replays.inc(),
    });
    for (const add of ROUTES) add(app, context);
  };
  return createHttpApp(logger, documented(addRoutes, context), {
    trustProxy: config.trustProxy,
    cleanUrl: urlCleaner(prefixOf(config.publicUrl), prefixedSegments),
  });
}
