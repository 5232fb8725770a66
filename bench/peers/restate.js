/**
 * The order on Restate, following its documentation (docs.restate.dev, TypeScript; checked against
 * SDK 1.17, server 1.8):
 * - a service handler invoked with an idempotency key: Restate runs it once per key, and gives every later call the first
 *   one's result for a day ("Invocation: idempotent requests");
 * - each service call in `ctx.run`; a rejection is a `TerminalError`, which the handler catches to run its
 *   compensations (guide "Sagas", and `patterns-use-cases/src/sagas` of restatedev/examples);
 * - the typed ingress client, and the endpoint over HTTP/2 that the SDK serves by itself;
 * - a 429 is a `RetryableError` with the service's delay (guide "Error Handling");
 * - if it is told a limit, an order reserves its time at a virtual object and sleeps (guide "Rate Limiting").
 */
import {
  object,
  RetryableError,
  serve as serveEndpoint,
  service,
  TerminalError,
} from '@restatedev/restate-sdk';
import * as clients from '@restatedev/restate-sdk-clients';
import { serve, settings } from './entry.js';
import { cancelled, CONFIRMED, createSteps, Limited, Rejected } from './steps.js';

const config = settings();
const steps = createSteps(config);

/** Restate retries the step with its server's policy, unless the service rejects it. */
const step = (ctx, name, call) =>
  ctx.run(name, async () => {
    try {
      await call();
    } catch (error) {
      if (error instanceof Limited) {
        throw RetryableError.from(error, { retryAfter: { seconds: error.retryAfterSeconds } });
      }
      throw error instanceof Rejected ? new TerminalError(error.reason) : error;
    }
  });

const limiter = object({
  name: 'limiter',
  handlers: {
    /** @returns how many milliseconds the caller must wait. */
    reserve: async (ctx) => {
      const now = await ctx.date.now();
      const turn = Math.max(now, (await ctx.get('next')) ?? 0);
      ctx.set('next', turn + 1_000 / config.ordersPerSecond);
      return Math.ceil(turn - now);
    },
  },
});

const orders = service({
  name: 'orders',
  handlers: {
    place: async (ctx, { order, hash }) => {
      if (config.ordersPerSecond)
        await ctx.sleep(await ctx.objectClient(limiter, 'payment').reserve());
      const compensations = [];
      try {
        // Register the compensation first, as the guide does.
        compensations.unshift(() => step(ctx, 'refund', () => steps.refund(order)));
        await step(ctx, 'charge', () => steps.charge(order));
        await step(ctx, 'reserve', () => steps.reserve(order));
        return { order, hash, outcome: CONFIRMED };
      } catch (error) {
        if (!(error instanceof TerminalError)) throw error;
        for (const compensate of compensations) await compensate();
        return { order, hash, outcome: cancelled(error.message) };
      }
    },
  },
});

await serveEndpoint({ services: [orders, limiter], port: config.endpointPort });
const registered = await fetch(`${config.adminUrl}/deployments`, {
  method: 'POST',
  headers: { 'content-type': 'application/json' },
  body: JSON.stringify({ uri: `http://127.0.0.1:${config.endpointPort}` }),
});
if (!registered.ok) throw new Error(`Restate: ${registered.status} ${await registered.text()}`);
const ingress = clients.connect({ url: config.ingressUrl }).serviceClient(orders);
await serve(
  config,
  (id, request) => ingress.place(request, clients.rpc.opts({ idempotencyKey: id })),
  () => Promise.resolve(),
);
