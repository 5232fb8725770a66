/** The routes that payment providers call. A notification only leads to a fresh read, so none can do harm. */
import type { FastifyInstance } from 'fastify';
import { Type } from 'typebox';
import { isOrderId } from '../../domain/order-id.ts';
import { isPastPayment } from '../../orders/steps.ts';
import { isPermanentFailure, orderIdOfObject } from '../../platform/downstream/charges.ts';
import type { Body } from '../../platform/downstream/response.ts';
import { RETRY_AFTER_SECONDS } from '../../platform/http/app.ts';
import type { HttpApp } from '../../platform/http/app.ts';
import { createTokenCheck, unauthorized } from '../../platform/http/bearer-token.ts';
import { Problem } from '../../platform/http/problem.ts';
import { API_PROBLEMS } from '../problems.ts';
import type { RouteContext } from './context.ts';
import { createEventReader } from './stripe-signature.ts';

/** Only requests without a valid token or signature are limited, because a provider sends from few addresses. */
const POLICY = { access: 'custom', limitBy: 'custom' } as const;

/** The IDs of Stripe's payments, charges, refunds and disputes. */
const OBJECT_ID = /^(?:pi|ch|py|re|pyr|du|dp)_\w{1,200}$/;

const deferred = (cause?: unknown): Problem =>
  new Problem(API_PROBLEMS['notification-deferred'], {
    headers: { 'retry-after': String(RETRY_AFTER_SECONDS) },
    cause,
  });

/** `POST /payment-notifications` for a payment service, and `POST /stripe/webhook` if its secret is set. */
export function addPaymentNotificationRoutes(app: HttpApp, context: RouteContext): void {
  const { config, limits } = context;
  const hasToken =
    config.paymentToken === undefined ? undefined : createTokenCheck(config.paymentToken);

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
      await refresh(context, request.body.orderId, undefined);
      return reply.code(204).send();
    },
  );

  const secrets = config.payments.stripe.webhookSecrets;
  if (secrets !== undefined)
    void app.register((scope) => addStripeWebhook(scope, secrets, context));
}

/**
 * An unknown order is no error: a provider's account may serve other systems too.
 *
 * @param isAfterCharge whether it is about a refund or a dispute. If that is unknown, an order that is not paid yet is only woken.
 */
async function refresh(
  { reader, payments }: RouteContext,
  orderId: unknown,
  isAfterCharge: boolean | undefined,
): Promise<void> {
  const isOurs = typeof orderId === 'string' && isOrderId(orderId);
  const order = isOurs ? await reader.readOfAnyTenant(orderId) : undefined;
  if (order && !(await payments.refresh(order, isAfterCharge ?? isPastPayment(order))))
    throw deferred();
}

/**
 * A payment's own metadata names its order. A refund or a dispute belongs to the order of its payment, whatever its
 * metadata says. A thin event has only an ID.
 */
async function orderIdOfEvent({ config }: RouteContext, event: Body): Promise<unknown> {
  const object = fieldsOf(fieldsOf(event['data'])['object']);
  const named = fieldsOf(object['metadata'])['order_id'];
  const id = object['payment_intent'] ?? object['id'] ?? fieldsOf(event['related_object'])['id'];
  if (object['object'] === 'payment_intent' || typeof id !== 'string' || !OBJECT_ID.test(id))
    return named;
  const hasChanges = config.payments.capabilities.includes('changes');
  if (named !== undefined && !hasChanges) return named;
  const found = await orderIdOfObject(config.payment, id, hasChanges).catch((error: unknown) => {
    if (!isPermanentFailure(error)) throw deferred(error);
  });
  return found ?? named;
}

const fieldsOf = (value: unknown): Body => Object(value) as Body;

async function addStripeWebhook(
  app: FastifyInstance,
  secrets: readonly string[],
  context: RouteContext,
): Promise<void> {
  const readEvent = await createEventReader(secrets);
  // The signature covers the bytes as they were sent.
  app.removeAllContentTypeParsers();
  app.addContentTypeParser('*', { parseAs: 'buffer' }, (_request, body, done) => done(null, body));

  app.post('/stripe/webhook', { config: POLICY, schema: { hide: true } }, async (request) => {
    const event = readEvent(request);
    if (event === undefined) {
      context.limits.countUnknown(request);
      throw new Problem(API_PROBLEMS['signature-invalid']);
    }
    const type = String(event['type']);
    const isAfterCharge = /refund|dispute/.test(type);
    if (isAfterCharge || type.includes('payment_intent.'))
      await refresh(context, await orderIdOfEvent(context, event), isAfterCharge);
    return { received: true };
  });
}
