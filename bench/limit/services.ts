/** The services that limit calls: a fake Stripe, and a shop's own check or step. */
import type { RateLimit } from '../../test/support/fake-stripe/faults.ts';
import { startFakeStripe } from '../../test/support/fake-stripe/server.ts';
import type { FakeStripe } from '../../test/support/fake-stripe/server.ts';
import { serveOnLoopback } from '../../test/support/local-server.ts';
import { tokenBucket } from '../../test/support/token-bucket.ts';
import type { SystemContext } from '../systems/system.ts';

const STRIPE_LATENCY_MS = 100;

export interface LimitedService {
  /** The variables that make a stack use it. */
  readonly env: Readonly<Record<string, string>>;
  /** It has no limit at first. */
  readonly setLimited: (isLimited: boolean) => void;
  /** How many calls it has answered with 429. */
  readonly limitedCalls: () => number;
  /** The most orders that its limit allows. */
  readonly ordersPerSecond: number;
}

export async function startStripe(
  context: SystemContext,
): Promise<Pick<LimitedService, 'env'> & { readonly stripe: FakeStripe }> {
  const stripe = await startFakeStripe({ latencyMs: STRIPE_LATENCY_MS });
  context.onStop(() => stripe.close());
  const env = {
    PAYMENT_PROVIDER: 'stripe',
    STRIPE_API_URL: stripe.url,
    STRIPE_SECRET_KEY: stripe.secretKey,
    PAYMENT_TOKEN: 'the-token-of-the-payment-service',
  };
  return { stripe, env };
}

export async function startLimitedStripe(
  context: SystemContext,
  limit: RateLimit,
): Promise<LimitedService> {
  const { stripe, env } = await startStripe(context);
  return {
    env,
    setLimited: (isLimited) => stripe.setRateLimit(isLimited ? limit : undefined),
    limitedCalls: () => stripe.requests.filter(({ fault }) => fault === 'rate-limit').length,
    // A charge is a create and a confirm.
    ordersPerSecond: limit.isPerEndpoint ? limit.perSecond : limit.perSecond / 2,
  };
}

/** It comes after the charge. */
export async function startLimitedStep(
  context: SystemContext,
  perSecond: number,
): Promise<LimitedService> {
  let mayCall: (() => boolean) | undefined;
  let limitedCalls = 0;
  const url = await startShopService(context, () => {
    const isLimited = mayCall?.() === false;
    if (isLimited) limitedCalls += 1;
    return isLimited;
  });
  return {
    env: { ORDER_STEPS: `points=${url}/points` },
    setLimited: (isLimited) => void (mayCall = isLimited ? tokenBucket(perSecond) : undefined),
    limitedCalls: () => limitedCalls,
    ordersPerSecond: perSecond,
  };
}

/** Starts a check or a step that passes each call that it does not limit. @returns its URL. */
export async function startShopService(
  context: SystemContext,
  isLimited: (body: { readonly userId?: string }) => boolean,
): Promise<string> {
  const { url, close } = await serveOnLoopback((request, text, response) => {
    if (request.method !== 'POST') return void response.writeHead(405).end();
    if (isLimited(JSON.parse(text) as object))
      return void response.writeHead(429, { 'retry-after': '1' }).end();
    const body = request.url?.endsWith('/compensations')
      ? { outcome: 'compensated' }
      : { stepKey: request.headers['idempotency-key'] };
    response.writeHead(201, { 'content-type': 'application/json' }).end(JSON.stringify(body));
  });
  context.onStop(close);
  return url;
}
