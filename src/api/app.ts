import { createHttpApp } from '../platform/http/app.ts';
import type { HttpApp } from '../platform/http/app.ts';
import { replays } from '../platform/metrics/http.ts';
import { idempotentStart } from '../saga/fastify/index.ts';
import { cleanRequests } from './hooks/clean-requests.ts';
import { urlCleaner } from './hooks/clean-url.ts';
import { protectPages } from './hooks/pages.ts';
import { prefixOf, usePublicUrls } from './hooks/public-url.ts';
import { logRequests } from './hooks/request-log.ts';
import { enforcePolicies } from './hooks/route-policy.ts';
import { documented } from './openapi/document.ts';
import { toProblem } from './problems.ts';
import { addCallerRoute } from './routes/caller.ts';
import { addCheckoutRoutes } from './routes/checkout.ts';
import { addCodecRoutes } from './routes/codec.ts';
import { addConsoleServiceRoutes } from './routes/console-services.ts';
import { addConsoleRoutes } from './routes/console.ts';
import { createRouteContext } from './routes/context.ts';
import type { ApiDependencies, RouteContext } from './routes/context.ts';
import { addHealthRoutes } from './routes/health.ts';
import { addMoneyDecisionRoutes } from './routes/money-decisions.ts';
import { addOrderActionRoutes } from './routes/order-actions.ts';
import { addOrderCancelRoute } from './routes/order-cancel.ts';
import { addOrderEventRoutes } from './routes/order-events.ts';
import { addOrderListRoutes } from './routes/order-lists.ts';
import { addOrderMovementRoute } from './routes/order-movements.ts';
import { addOrderRedactionRoute } from './routes/order-redaction.ts';
import { addOrderWakeRoute } from './routes/order-wake.ts';
import { addOrderRoutes } from './routes/orders.ts';
import { addPaymentNotificationRoutes } from './routes/payment-notifications.ts';
import { addRefundActionRoutes } from './routes/refund-actions.ts';
import { addRefundReadRoutes } from './routes/refund-reads.ts';
import { addRefundRoutes } from './routes/refunds.ts';
import { addServerRoutes } from './routes/server.ts';
import { addWebhookDeliveryRoutes } from './routes/webhook-deliveries.ts';
import { addWebhookRoutes } from './routes/webhooks.ts';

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
  addMoneyDecisionRoutes,
  addOrderMovementRoute,
  addPaymentNotificationRoutes,
  addWebhookRoutes,
  addWebhookDeliveryRoutes,
  addCallerRoute,
  addCheckoutRoutes,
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
