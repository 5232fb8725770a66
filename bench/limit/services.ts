/** The services that limit calls: a fake Stripe, and a shop's own step. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { RateLimit } from '../../hammer/fake-stripe/faults.js';
import { startFakeStripe } from '../../hammer/fake-stripe/server.js';
import { tokenBucket } from '../../hammer/token-bucket.js';
import type { SystemContext } from '../systems/system.js';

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

export async function startLimitedStripe(
  context: SystemContext,
  limit: RateLimit,
): Promise<LimitedService> {
  const stripe = await startFakeStripe({ latencyMs: STRIPE_LATENCY_MS });
  context.onStop(() => stripe.close());
  return {
    env: {
      PAYMENT_PROVIDER: 'stripe',
      STRIPE_API_URL: stripe.url,
      STRIPE_SECRET_KEY: stripe.secretKey,
      PAYMENT_TOKEN: 'the-token-of-the-payment-service',
    },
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
  const server = createServer((request, response) => {
    request.resume();
    if (mayCall?.() === false) {
      limitedCalls += 1;
      return void response.writeHead(429, { 'retry-after': '1' }).end();
    }
    const body = request.url?.endsWith('/compensations')
      ? { outcome: 'compensated' }
      : { stepKey: request.headers['idempotency-key'] };
    response.writeHead(201, { 'content-type': 'application/json' }).end(JSON.stringify(body));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.onStop(async () => {
    server.close().closeAllConnections();
    await once(server, 'close');
  });
  return {
    env: {
      ORDER_STEPS: `points=http://127.0.0.1:${(server.address() as AddressInfo).port}/points`,
    },
    setLimited: (isLimited) => void (mayCall = isLimited ? tokenBucket(perSecond) : undefined),
    limitedCalls: () => limitedCalls,
    ordersPerSecond: perSecond,
  };
}
