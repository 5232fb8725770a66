/** The routes that payment providers call. A notification only leads to a fresh read, so none can do harm. */
import type { FastifyInstance, FastifyRequest } from 'fastify';
import type Stripe from 'stripe';
import { Type } from 'typebox';
import { isOrderId } from '../../domain/order-id.js';
import { RETRY_AFTER_SECONDS } from '../../platform/http/app.js';
import type { HttpApp } from '../../platform/http/app.js';
import { createTokenCheck, unauthorized } from '../../platform/http/bearer-token.js';
import { Problem } from '../../platform/http/problem.js';
import type { RateLimits } from '../hooks/rate-limits.js';
import { API_PROBLEMS } from '../problems.js';
import type { RouteContext } from './context.js';

/** Only requests without a valid token or signature are limited, because a provider sends from few addresses. */
const POLICY = { access: 'custom', limitBy: 'custom' } as const;

type Refresh = (orderId: unknown, isAboutRefund: boolean) => Promise<void>;

/** `POST /payment-notifications` for a payment service, and `POST /stripe/webhook` if its secret is set. */
export function addPaymentNotificationRoutes(app: HttpApp, context: RouteContext): void {
  const { config, reader, payments, limits } = context;
  const hasToken =
    config.paymentToken === undefined ? undefined : createTokenCheck(config.paymentToken);

  /** An unknown order is no error: a provider's account may serve other systems too. */
  const refresh: Refresh = async (orderId, isAboutRefund) => {
    const isOurs = typeof orderId === 'string' && isOrderId(orderId);
    const order = isOurs ? await reader.readOfAnyTenant(orderId) : undefined;
    if (order === undefined || (await payments.refresh(order, isAboutRefund))) return;
    throw new Problem(API_PROBLEMS['notification-deferred'], {
      headers: { 'retry-after': String(RETRY_AFTER_SECONDS) },
    });
  };

  app.post(
    '/payment-notifications',
    {
      config: POLICY,
      schema: { hide: true, body: Type.Object({ orderId: Type.String() }) },
      onRequest: (request, _reply, done) => {
        const isAllowed = hasToken?.(request);
        if (isAllowed !== true) limits.countUnknown(request);
        done(isAllowed === false ? unauthorized() : undefined);
      },
    },
    async (request, reply) => {
      await refresh(request.body.orderId, true);
      return reply.code(204).send();
    },
  );

  const secret = config.payments.stripe.webhookSecret;
  if (secret !== undefined)
    void app.register((scope) => addStripeWebhook(scope, secret, refresh, limits));
}

async function addStripeWebhook(
  app: FastifyInstance,
  secret: string,
  refresh: Refresh,
  limits: RateLimits,
): Promise<void> {
  const { webhooks } = (await import('stripe')).default;
  // The signature covers the bytes as they were sent.
  app.removeAllContentTypeParsers();
  app.addContentTypeParser('*', { parseAs: 'buffer' }, (_request, body, done) => done(null, body));

  app.post('/stripe/webhook', { config: POLICY, schema: { hide: true } }, async (request) => {
    const { type, data } = verify(request) as Partial<Stripe.Event>;
    const { metadata } = Object(data?.object) as { readonly metadata?: Stripe.Metadata | null };
    await refresh(metadata?.['order_id'], type?.includes('refund') === true);
    return { received: true };
  });

  function verify(request: FastifyRequest): unknown {
    const { body, headers } = request;
    try {
      return Object(
        webhooks.constructEvent(body as Buffer, headers['stripe-signature'] ?? '', secret),
      );
    } catch {
      limits.countUnknown(request);
      // The SDK's error holds the whole body, which may have a client secret.
      throw new Problem(API_PROBLEMS['signature-invalid']);
    }
  }
}
